import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { type RecordResponse, recordCall } from './peer-rpc.ts'
import { reportOf } from './query.ts'
import type { RecordedSubject } from './record.ts'
import { RecordFile } from './record-file.ts'
import { Recorder, type RecorderNeeds } from './recorder.ts'
import { availabilityCall } from './rpc.ts'
import type { AvailabilityReport } from './shared/report.ts'

/** The users of a namespace share one query for this long, which limits the traffic that they can cause between sites. */
const reuseMs = 10_000

export async function start(node: RecorderNeeds & { directory: DataDirectory }): Promise<Started> {
  const { mesh, cluster, networkAccess } = node
  const file = await RecordFile.open(node.directory.availability)
  const recorder = new Recorder({ ...node, log: node.log.child('availability') }, file)
  const ownRecord = async ({ namespaceUid }: { namespaceUid?: string }): Promise<RecordResponse> => {
    await recorder.refresh()
    const tracks = [...file.record.tracks.values()].filter(
      ({ subject }) => !subject || namespaceUid === undefined || subject.namespaceUid === namespaceUid,
    )
    return { tracks, isFull: file.record.isFull }
  }
  recordCall.serve(mesh.tunnels, ownRecord)

  const uidOf = (namespace: string): string | undefined => networkAccess.namespace(namespace)?.metadata?.uid
  const query = async (namespaceUid?: string): Promise<AvailabilityReport> => {
    const { members } = cluster.membership
    const peers = { links: mesh.links, tunnels: mesh.tunnels, members: () => members }
    const nowMs = Math.round(mesh.clock.nowMs())
    const results = await recordCall.askAll(peers, { namespaceUid }, () => ownRecord({ namespaceUid }))
    const isShown = (subject: RecordedSubject): boolean =>
      subject.namespaceUid === (namespaceUid ?? uidOf(subject.namespace) ?? '')
    const names = members.map(({ name }) => name)
    return reportOf(results, names, isShown, nowMs)
  }
  const shared = new Map<string, Promise<AvailabilityReport>>()
  return {
    stop: () => recorder.stop(),
    admin: [
      handle(availabilityCall, async ({ namespace }) => {
        if (namespace === undefined) return query()
        const uid = uidOf(namespace)
        if (uid === undefined) throw new AdminRefusal(`there is no namespace ${namespace}: see kubectl get namespaces`)
        const expire = (): void => void setTimeout(() => shared.delete(uid), reuseMs).unref()
        return { namespace, ...(await shared.getOrInsertComputed(uid, () => query(uid).finally(expire))) }
      }),
    ],
  }
}
