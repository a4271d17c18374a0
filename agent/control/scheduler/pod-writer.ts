import type { Informer } from '../../../api/client/informer.ts'
import { isReason } from '../../../api/object/api-error.ts'
import { timestamp } from '../../../api/object/time.ts'
import { pods as podsRef } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { keyOf, nameOf, namespaceOf, uidOf } from '../object/meta.ts'
import { podCondition, withPodCondition } from '../object/pod.ts'
import type { PodInfo } from './model/node-info.ts'
import { preemptedReason } from './preemption.ts'

export const component = 'default-scheduler'
export const schedulerName = 'default-scheduler'

/** The scheduler's writes for a pod that it cannot bind: conditions, nominations and the eviction of victims. */
export class PodWriter {
  readonly #context: ControlContext
  readonly #pods: Informer<Pod>

  constructor(context: ControlContext) {
    this.#context = context
    this.#pods = context.informers.of(podsRef)
  }

  /** `nominated` is the node that is kept for the pod: empty for none, absent to leave that as it is. */
  async setUnscheduled(pod: Pod, reason: string, message: string, nominated: string | undefined): Promise<void> {
    const { client, clock } = this.#context
    const current = this.#pods.get(keyOf(pod)) ?? pod
    if (uidOf(current) !== uidOf(pod) || current.spec?.nodeName) return
    const before = podCondition(current, 'PodScheduled')
    const isSaid = before?.status === 'False' && before.reason === reason && before.message === message
    const kept = current.status?.nominatedNodeName
    if (isSaid && (nominated ?? kept ?? '') === (kept ?? '')) return
    const condition = { type: 'PodScheduled', status: 'False', reason, message }
    const said = withPodCondition(current, { ...condition, lastTransitionTime: timestamp(clock.nowMs()) })
    const status = { ...said.status, nominatedNodeName: (nominated ?? kept) || undefined }
    const cause = current.metadata?.resourceVersion
    await settle(client.resource(podsRef).updateStatus({ ...said, status }, { cause }))
  }

  async clearNomination(pod: Pod): Promise<void> {
    const current = this.#pods.get(keyOf(pod))
    if (uidOf(current ?? {}) !== uidOf(pod) || !current?.status?.nominatedNodeName) return
    const { nominatedNodeName: _, ...status } = current.status
    await settle(this.#context.client.resource(podsRef).updateStatus({ ...current, status }))
  }

  async evict(preemptor: Pod, nodeName: string, victims: PodInfo[]): Promise<void> {
    const { client, events, clock } = this.#context
    const message = `${schedulerName}: preempting to accommodate a higher priority pod`
    const cause = preemptor.metadata?.resourceVersion
    for (const { pod } of victims) {
      const uid = uidOf(pod)
      const all = client.resource(podsRef, namespaceOf(pod))
      const target = { type: 'DisruptionTarget', status: 'True', reason: preemptedReason, message }
      const observedGeneration = pod.metadata?.generation
      const conditions = [{ ...target, observedGeneration, lastTransitionTime: timestamp(clock.nowMs()) }]
      // Beside whatever its worker says of it meanwhile.
      const marked = { metadata: { uid }, status: { conditions } }
      await settle(all.patch(nameOf(pod), marked, { type: 'strategic', cause }, 'status'))
      await settle(all.delete(nameOf(pod), { cause, preconditions: { uid } }))
      const text = `Preempted by pod ${uidOf(preemptor)} on node ${nodeName}`
      events.record({ object: pod, type: 'Normal', reason: 'Preempted', message: text, component })
    }
  }
}

/** Ignores a conflict or a missing object: the informer reports the change, and the next attempt uses it. */
export async function settle(write: Promise<unknown>): Promise<void> {
  try {
    await write
  } catch (error) {
    if (!isReason(error, 'Conflict') && !isReason(error, 'NotFound')) throw error
  }
}
