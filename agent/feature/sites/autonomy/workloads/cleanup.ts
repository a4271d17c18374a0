/** Removes the pods and Jobs that can no longer run from the store that this node follows. Pure. */
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import { jobs, nodes, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isJobFinished } from '../../../../control/controller/job/job.ts'
import {
  creationTimeMs,
  failoverReason,
  failureTimeMs,
  isDeadOrFenced,
} from '../../../../control/object/failed-over.ts'
import { hasFinalizer, isDeleting, keyOf, uidOf } from '../../../../control/object/meta.ts'
import { isFinished, withPodCondition } from '../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { tickOf } from '../../../../control/object/tick.ts'
import {
  boundNamespaces,
  type Facts,
  fenceOf,
  find,
  isOfJob,
  isOnMain,
  needsRecord,
  ownerIn,
  podsOf,
  type Step,
  ticksOf,
} from './facts.ts'
import { isSpent, type JobRecord } from './records.ts'

export function* cleanupSteps(facts: Facts): Generator<Step> {
  const { store } = facts
  for (const namespace of boundNamespaces(facts)) {
    for (const job of store.list(jobs, namespace) as Job[]) {
      if (isObsolete(facts, job))
        yield { id: `delete jobs/${keyOf(job)}`, type: 'write', writes: [{ ref: jobs, before: job, after: undefined }] }
    }
    for (const pod of store.list(pods, namespace) as Pod[]) {
      const id = `delete pods/${keyOf(pod)}`
      if (isStranded(facts, pod)) {
        if (isOfJob(pod))
          yield {
            id: `fail pods/${keyOf(pod)}`,
            type: 'write',
            writes: [{ ref: pods, before: pod, after: failed(pod, facts.nowMs) }],
          }
        else yield { id, type: 'write', writes: [{ ref: pods, before: pod, after: undefined }] }
      }
      // A branch has no garbage collector.
      else if (!isOnMain(facts) && isOfJob(pod) && !isDeleting(pod) && !ownerIn(store, jobs, pod))
        yield { id, type: 'delete', pod }
    }
  }
}

const nodeOf = ({ store }: Facts, pod: Pod): Node => find(store, nodes, '', pod.spec?.nodeName ?? '') ?? {}

/** A Job whose tick has run without it, or that the branch's controllers have deleted. */
function isObsolete(facts: Facts, job: Job): boolean {
  if (facts.records.get<JobRecord>(`jobs/${keyOf(job)}`)?.value.uid === uidOf(job)) return false
  if (isDeleting(job)) return !isOnMain(facts) && hasFinalizer(job, 'foregroundDeletion')
  const tick = tickOf(job)
  if (tick === undefined || isJobFinished(job) || !isSpent(ticksOf(facts, job).value.ticks, tick, facts.nowMs))
    return false
  return !podsOf(facts.store, job).some((pod) => isEdgeNode(nodeOf(facts, pod)))
}

/** Its node is fenced. A StatefulSet's pod with a PVC moves only when its volume does. */
function isStranded(facts: Facts, pod: Pod): boolean {
  const node = nodeOf(facts, pod)
  if (!isDeadOrFenced(node) || isFinished(pod) || !needsRecord(facts, pod)) return false
  // A younger pod is tied to the node, and so would its replacement be.
  if (!fenceOf(facts, pod.spec!.nodeName!) || creationTimeMs(pod) > (failureTimeMs(node) ?? Infinity)) return false
  return isOfJob(pod) ? !facts.records.get(`pods/${keyOf(pod)}`) : claimNamesOf(pod).length === 0
}

function failed(pod: Pod, nowMs: number): Pod {
  const cause = { reason: failoverReason, message: `Node ${pod.spec!.nodeName} is dead and fenced` }
  const ended = { ...pod, status: { ...pod.status, phase: 'Failed', ...cause } }
  return withPodCondition(ended, {
    type: 'DisruptionTarget',
    status: 'True',
    ...cause,
    lastTransitionTime: timestamp(nowMs),
  })
}
