import { loadSettingsChecks } from '../../agent/framework/settings-checks.ts'
import { nodeFeatures } from '../../agent/node/features.ts'
import type { ObjectCheck } from '../../api/object/object-check.ts'

/** The checks that a node with the default address ranges gives its API. */
export function nodeSettingsChecks(): Promise<ObjectCheck[]> {
  return loadSettingsChecks(nodeFeatures.features, { clusterDomain: 'cluster.local', dnsAddress: '10.43.0.10' })
}
