/** Keeps a Site object for each site that has nodes. */
import type { ResourceClient } from '../../../../api/client/client.ts'
import { siteOf } from '../../../../api/object/site.ts'
import type { Site, SiteStatus } from '../../../../api/object/site-kind.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { storedAssignment } from './node-labels.ts'
import { readyText, type SiteSummary, voterCount } from './summary.ts'

const discoveredAnnotation = 'skein.local/discovered'

export interface SiteObjects {
  api: ResourceClient<Site>
  stored: readonly Site[]
  nodes: readonly Node[]
  /** The sites that have bound namespaces. */
  bound: ReadonlySet<string | undefined>
}

/** Makes the next write for one site, if any is needed. The event of that write leads to the next. */
export async function syncSite(summary: SiteSummary, objects: SiteObjects, startsAsHome: boolean): Promise<void> {
  const { name, phase, nodes } = summary
  const { api, stored } = objects
  const site = stored.find(({ metadata }) => metadata?.name === name)
  const status: SiteStatus = {
    phase,
    nodes: nodes.map((node) => node.name),
    ready: readyText(summary),
    voters: voterCount(summary),
  }
  const heir = phase === 'Empty' && site?.spec?.home ? heirOf(name, objects.nodes) : undefined
  if (site === undefined) {
    const metadata = { name, annotations: { [discoveredAnnotation]: 'true' } }
    await api.create({ metadata, spec: startsAsHome ? { home: true } : {} })
  } else if (heir !== undefined) {
    await api.patch(heir, { spec: { home: true } }, { type: 'merge' })
    await api.patch(name, { spec: { home: null } }, { type: 'merge' })
  } else if (phase === 'Empty' && isDisposable(site) && !objects.bound.has(name)) {
    await api.delete(name, { preconditions: { resourceVersion: site.metadata!.resourceVersion } })
  } else if (!Bun.deepEquals(site.status, status)) await api.updateStatus({ ...site, status })
}

/** The site that the nodes of this site went to. */
function heirOf(name: string, nodes: readonly Node[]): string | undefined {
  return siteOf(nodes.find((node) => storedAssignment(node)?.previous === name))
}

/** The leader created it, and nobody has added anything that is worth keeping. */
function isDisposable({ metadata = {}, spec = {} }: Site): boolean {
  return (
    metadata.deletionTimestamp === undefined &&
    Object.keys({ ...metadata.labels, ...metadata.annotations }).join() === discoveredAnnotation &&
    Object.keys(spec).every((field) => field === 'lost')
  )
}
