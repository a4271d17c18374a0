import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { VolumeFolder } from '../../../worker/volume/local-path/folder-report.ts'
import type { TrashedVolume } from '../../../worker/volume/local-path/trash-policy.ts'
import type { DeletedSummary } from './shared/summary.ts'

export interface VolumeListing {
  volumes: (VolumeFolder & { node: string })[]
  trash: (TrashedVolume & { node: string })[]
  unanswered: { node: string; reason: 'unreachable'; message: string }[]
}

export const claimText = ({ owner }: Pick<VolumeFolder, 'owner'>): string =>
  owner ? `${owner.namespace}/${owner.name}` : '-'

export const unansweredLines = ({ unanswered }: VolumeListing): string[] =>
  unanswered.map(({ node, message }) => `the volumes of node ${node} are unknown: ${message}`)

/** The one deleted volume with this ID or `NAMESPACE/PVC`. Throws AdminRefusal rather than guess. */
export function findTrashed(listing: VolumeListing, name: string): VolumeListing['trash'][number] {
  const found = listing.trash.filter((one) => one.id === name || (one.owner && claimText(one) === name))
  const refusal = (text: string) => new AdminRefusal([text, ...unansweredLines(listing)].join('; '))
  const [first] = found
  if (!first) throw refusal(`${name} is not in the trash; see skein volumes list`)
  const choices = found.map(({ id, node }) => `${id} --node ${node}`).join(', ')
  if (found.length > 1) throw refusal(`${name} matches several deleted volumes: specify one of ${choices}`)
  if (first.id !== name && listing.unanswered.length > 0)
    throw refusal(`another node may also have a deleted volume of ${name}: specify ${choices}`)
  return first
}

export function summarizeTrashedFolder(folder: VolumeListing['trash'][number]): DeletedSummary {
  const { id, owner, namespaceUid, node, deletedAt, remainingMs } = folder
  const [namespace, pvc] = [owner?.namespace ?? '', owner?.name ?? '']
  return { name: id, namespace, pvc, mode: 'local-path', nodes: [node], namespaceUid, deletedAt, remainingMs }
}
