import { type DeclaredState, loadState } from '../../agent/framework/state/declaration.ts'
import { nodeFeatures } from '../../agent/node/features.ts'
import type { ObjectCheck } from '../../api/object/object-check.ts'

/** What all features declare on a node with the default address ranges. */
export function nodeState(): Promise<DeclaredState> {
  return loadState(nodeFeatures.features, { clusterDomain: 'cluster.local', dnsAddress: '10.43.0.10' })
}

export const nodeSettingsChecks = async (): Promise<ObjectCheck[]> => (await nodeState()).checks
