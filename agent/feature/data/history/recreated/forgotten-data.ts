/** Finds the data of a PVC that a restored cluster has forgotten. Only the nodes' disks know of it. */

import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { boundSiteOf, siteOf } from '../../../../../api/object/site.ts'
import { forbidden } from '../../../../../api/object/status.ts'
import type { AdmissionRequest } from '../../../../../api/resource/admission.ts'
import { namespaces, nodes } from '../../../../../api/schema/generated/resources.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { awaitedOrphan, awaitsOrphanAnnotation, type Orphan } from '../../volumes/light-index.ts'
import type { HistorySources } from '../model/query-context.ts'
import { keyOf } from '../model/stored-object.ts'
import { indirectDeletion, lastDeletion } from './former-data.ts'

/** Other nodes than the pod's must not hold it up for longer. */
const otherNodeMs = 3000

/** Makes the PVC wait if an orphan has its name. Call it when the scheduler has chosen a node, because that node is up by then. */
export async function holdForOrphan(
  sources: HistorySources,
  request: AdmissionRequest,
  selected: string,
): Promise<void> {
  if (await isMeantToBeEmpty(sources, request)) return
  const { object, view, namespace } = request
  const site = boundSiteOf(view.get(namespaces, '', namespace)?.object)
  const others = view
    .list(nodes)
    .filter((node) => node.metadata.name !== selected && !isEdgeNode(node) && (!site || siteOf(node) === site))
    .map(({ metadata }) => within(otherNodeMs, orphansOn(sources, request, metadata.name!), () => new Error('late')))
    // An absent node must not block every new PVC. Health names its orphans when it returns.
    .map((asked) => asked.catch(() => []))
  const found = (await Promise.all([orphansOn(sources, request, selected), ...others])).flat()
  const [orphan] = found.sort((a, b) => b.rank - a.rank)
  if (!orphan) return
  const { metadata, spec } = object!
  // An image is cloned into a new volume.
  object!.spec = { ...spec, volumeName: orphan.kind === 'folder' ? orphan.name : `pvc-${metadata.uid}` }
  const value = `${orphan.kind}/${orphan.node}/${orphan.name}`
  metadata.annotations = { ...metadata.annotations, [awaitsOrphanAnnotation]: value }
}

/** Whether this cluster has seen the PVC's predecessor go. One that was itself waiting must have been deleted by name. */
async function isMeantToBeEmpty({ store, decrypt }: HistorySources, request: AdmissionRequest): Promise<boolean> {
  const past = store.past.decryptedBy(decrypt)
  const key = keyOf('persistentvolumeclaims', request.namespace, request.name)
  const deletion = await lastDeletion(past, key, store.revision + 1, request.object!.metadata.uid)
  if (!deletion) return false
  return !awaitedOrphan(deletion.object) || (await indirectDeletion(past, deletion, request)) === undefined
}

/** The orphan with the highest rank is the newest: a conversion leaves a folder behind, and a copy lags behind its primary. */
async function orphansOn(
  { clusterVolumes, holderReports }: HistorySources,
  { definition, namespace, name }: AdmissionRequest,
  node: string,
): Promise<(Orphan & { rank: number })[]> {
  const [listing, reports = []] = await Promise.all([
    clusterVolumes?.list([node]),
    // An edge node holds no images, and neither does a server on which that feature has failed.
    holderReports?.ask(node).catch(() => []),
  ])
  if (listing?.unanswered.length)
    throw forbidden(definition, name, `node ${node} has not listed its volumes, and may have this PVC's earlier data`)
  const folders = (listing?.volumes ?? []).filter(
    ({ state, owner }) => state === 'orphaned' && owner?.namespace === namespace && owner.name === name,
  )
  const images = reports.filter(({ role, pvc }) => role === 'orphan' && pvc === `${namespace}/${name}`)
  return [
    ...folders.map((one) => ({ kind: 'folder' as const, node, name: one.name, rank: 0 })),
    ...images.map(({ volume, epoch, wasPrimary }) => ({
      kind: 'image' as const,
      node,
      name: volume,
      rank: 2 * epoch + (wasPrimary ? 1 : 0),
    })),
  ]
}
