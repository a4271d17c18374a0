/** The work that needs main, and therefore must not delay a confirmation or a fence. It sends no request while there is none. */

import { replicatedVolumes } from '../../../../api/object/volume-kind.ts'
import type { Registry } from '../../../../api/resource/registry.ts'
import { nodes, pods } from '../../../../api/schema/generated/resources.ts'
import { isDeleting, splitKey, uidOf } from '../../../control/object/meta.ts'
import type { GatedWorker } from '../../../framework/state/pod-gates.ts'
import { isStaticUid } from '../../../worker/model/static-pod.ts'
import type { OwnServer } from './own-server.ts'
import { type FencingLog, type GuardedPod, removalsOf } from './protocol/records.ts'

type Main = Pick<Registry, 'view' | 'refresh'>

/** A ban ends when the worker has dropped the pod, or when an up-to-date main still wants it. */
export async function reviewBans(
  server: Pick<OwnServer, 'name' | 'banned' | 'unban'>,
  worker: GatedWorker | undefined,
  main: Main,
): Promise<void> {
  const local = server.banned.length > 0 && worker?.localPods()
  if (!local) return
  for (const pod of server.banned) {
    const remains = local.find(({ uid }) => uid === pod.uid)
    // A Job must continue during a cut. Without its sandbox, the pod needs a new record, which enforces the policy.
    if (pod.isExclusiveJob && remains?.isRunning) worker!.kill(pod.uid)
    else if (pod.isExclusiveJob || !remains) server.unban(pod)
  }
  const isWanted = (pod: GuardedPod): boolean => {
    // A file server has no object. It is wanted on the primary of its volume.
    if (isStaticUid(pod.uid))
      return pod.volumes.every(
        (one) => main.view().get(replicatedVolumes, '', one)?.object.status?.primary === server.name,
      )
    const { namespace, name } = splitKey(pod.name)
    const stored = main.view().get(pods, namespace, name)?.object
    return !pod.isExclusiveJob && stored !== undefined && uidOf(stored) === pod.uid && !isDeleting(stored)
  }
  const wanted = server.banned.filter(isWanted)
  if (wanted.length > 0) await main.refresh()
  for (const pod of wanted.filter(isWanted)) server.unban(pod)
}

/** A member whose Node was deleted registers again, and must then still find its fence. */
export async function forgetRemovedServers(
  { own, client }: FencingLog,
  main: Main,
  isMember: (node: string) => boolean,
): Promise<void> {
  const isRemoved = (name: string): boolean => !main.view().get(nodes, '', name) && !isMember(name)
  if (removalsOf(own, isRemoved).length === 0) return
  await own.barrier()
  const changes = removalsOf(own, isRemoved)
  // After the records, which may be those of a server that has just joined.
  await main.refresh()
  if (changes.length > 0 && Bun.deepEquals(changes, removalsOf(own, isRemoved))) await client.commit(changes)
}
