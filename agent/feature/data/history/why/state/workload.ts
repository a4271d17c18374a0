import type { ApiObject, KubernetesObject } from '../../../../../../api/object/object.ts'
import { jobs, pods, replicasets } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { isActive } from '../../../../../control/object/pod.ts'
import { refusedPods } from '../../../../operations/alerts/index.ts'
import type { Facts, Finding } from './facts.ts'
import { hidden, lastEvent, limited, unhealthy } from './finding.ts'
import { explainPod } from './pod.ts'
import { conditionProblems } from './problem.ts'

/** The fields that the built-in workloads have in common, or that only some have. */
export interface Workload extends KubernetesObject {
  spec?: { replicas?: number; paused?: boolean; suspend?: boolean; template?: Pick<Pod, 'metadata'> }
  status?: { desiredNumberScheduled?: number; completionTime?: string }
}

/** Pods that fail in the same way are explained once. Ended pods count only if no other pod explains anything. */
export function explainPods(facts: Facts, all: Pod[]): { ready: number; causes: Finding[] } {
  const active = all.filter(isActive).map((pod) => explainPod(facts, pod))
  const failing = unhealthy(active)
  const ended = (): Finding[] => unhealthy(all.filter((pod) => !isActive(pod)).map((pod) => explainPod(facts, pod)))
  const alike = Map.groupBy(failing.length > 0 ? failing : ended(), ({ causes }) =>
    causes?.map(({ text }) => text).join(),
  )
  const causes = [...alike.values()].map(([first, ...others]) => ({
    ...first!,
    text: first!.text + (others.length > 0 ? ` (and ${others.length} more with the same cause)` : ''),
  }))
  return { ready: active.length - failing.length, causes: limited(causes, 'pods') }
}

const podsOf = (facts: Facts, owner: KubernetesObject): Pod[] | undefined =>
  facts.list(pods)?.filter((pod) => facts.isControlledBy(pod, owner))

/** For a workload that keeps a number of pods running. It counts the pods itself, because its status may include those on silent servers. */
export function explainWorkload(facts: Facts, kind: string, workload: Workload): Finding {
  const { metadata, spec, status } = workload
  const subject = `${kind} ${metadata!.name}`
  const target = `${kind.toLowerCase()}/${metadata!.name} -n ${metadata!.namespace}`
  const wanted = spec?.replicas ?? status?.desiredNumberScheduled ?? 0
  const conditions = conditionProblems(workload as ApiObject)
  const own = podsOf(facts, workload)
  if (!own) return { text: `The state of ${subject} is unknown`, causes: [hidden('its pods')], notes: conditions }
  if (wanted === 0 && kind === 'DaemonSet')
    return {
      text: `${subject} matches no server`,
      action: `correct its node selector or tolerations with kubectl edit ${target}`,
    }
  if (wanted === 0)
    return { text: `${subject} is scaled to 0`, action: `to start it, run kubectl scale ${target} --replicas=1` }
  const { ready, causes } = explainPods(facts, own)
  const active = own.filter(isActive)
  const text = `${subject} has ${ready} of ${Math.max(wanted, active.length)} pods ready`
  const notes: Finding[] = spec?.paused
    ? [{ text: 'Its rollout is paused', action: `to continue, run kubectl rollout resume ${target}` }]
    : []
  if (ready >= wanted && ready === active.length) {
    const restarts = active.flatMap((pod) =>
      (explainPod(facts, pod).notes ?? []).map((one) => ({ ...one, text: `Pod ${pod.metadata!.name}: ${one.text}` })),
    )
    return { text, isHealthy: true, notes: [...notes, ...conditions, ...limited(restarts, 'problems')] }
  }
  if (active.length < wanted) causes.unshift(...refusedCreation(facts, kind, workload))
  return causes.length > 0
    ? { text, causes, notes: [...notes, ...conditions] }
    : { text, causes: [...notes, ...conditions] }
}

function refusedCreation(facts: Facts, kind: string, owner: Workload): Finding[] {
  const owned = [...(facts.list(replicasets) ?? []), ...(facts.list(jobs) ?? [])].filter((one) =>
    facts.isControlledBy(one, owner),
  )
  return lastEvent(facts, [owner, ...owned], ({ reason }) => reason === 'FailedCreate').map((one) => ({
    ...one,
    action:
      refusedPods(facts, kind, owner)?.remedy ?? 'change the pod template, or the quota or policy that refuses it',
  }))
}

/** For a Job or a CronJob. */
export function explainJob(facts: Facts, kind: string, job: Workload): Finding {
  const subject = `${kind} ${job.metadata!.name}`
  if (job.status?.completionTime) return { text: `${subject} has completed`, isHealthy: true }
  if (job.spec?.suspend)
    return {
      text: `${subject} is suspended`,
      action: `to continue, run kubectl patch ${kind.toLowerCase()}/${job.metadata!.name} -n ${job.metadata!.namespace} -p '{"spec":{"suspend":false}}'`,
    }
  const own = podsOf(facts, job)
  const notes = explainOther(facts, job)
  if (!own) return { text: `The state of ${subject} is unknown`, causes: [hidden('its pods')], notes }
  const { ready } = explainPods(facts, own)
  const causes = own.some(isActive) ? [] : refusedCreation(facts, kind, job)
  return { text: `${subject} has ${ready} running ${ready === 1 ? 'pod' : 'pods'}`, causes, notes }
}

/** For any other kind, such as an operator's custom resource. */
export function explainOther(facts: Facts, object: KubernetesObject): Finding[] {
  return [...conditionProblems(object as ApiObject), ...explainPods(facts, podsOf(facts, object) ?? []).causes]
}
