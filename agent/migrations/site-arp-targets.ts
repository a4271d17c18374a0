/** Releases up to 0.6.0 accept a Site's `spec.arpTargets` also as `spec.witnesses`. The current CRD would prune that field. */

import type { Client } from '../../api/client/client.ts'
import { type Site, type SiteSpec, sites } from '../../api/object/site-kind.ts'
import { customresourcedefinitions } from '../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../api/schema/generated/types/apiextensions-v1.ts'
import { crdNameOf } from '../control/controller-runtime/built-in-crd.ts'
import type { MigratedCluster, ObjectMigration, Write } from './migration.ts'

interface EarlierSite extends Site {
  spec?: SiteSpec & { witnesses?: string[] }
}

export const siteArpTargets: ObjectMigration = {
  name: 'site-arp-targets',
  plan(cluster: MigratedCluster): Write[] {
    const earlier = (cluster.view.list(sites) as EarlierSite[]).filter(({ spec }) => spec?.witnesses)
    if (earlier.length === 0) return []
    return [...addFieldToCrd(cluster), ...earlier.map((site) => () => renameField(cluster.client, site))]
  },
}

/** The CRDs of 0.4.0 and earlier lack `arpTargets`. Installing the current CRD instead would hide the values that are not moved yet. */
function addFieldToCrd({ view, client }: MigratedCluster): Write[] {
  const crd = structuredClone(
    view.get(customresourcedefinitions, '', crdNameOf(sites))!.object,
  ) as unknown as CustomResourceDefinition
  const fields = crd.spec.versions[0]!.schema!.openAPIV3Schema!.properties!.spec!.properties!
  if (fields.arpTargets) return []
  fields.arpTargets = fields.witnesses!
  return [() => client.resource(customresourcedefinitions).update(crd)]
}

async function renameField(client: Client, site: EarlierSite): Promise<void> {
  const { witnesses, arpTargets = witnesses, ...rest } = site.spec!
  const renamed: Site = { ...site, spec: { ...rest, arpTargets } }
  // An API that still serves the earlier CRD would drop the new field without an error.
  const accepted = await client.resource(sites).update(renamed, { dryRun: true })
  if (!accepted.spec?.arpTargets) throw new Error('the CRD of Sites is not updated yet')
  await client.resource(sites).update(renamed)
}
