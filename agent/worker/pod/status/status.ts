import { timestamp } from '../../../../api/object/time.ts'
import type {
  Container,
  ContainerStatus,
  Pod,
  PodCondition,
  PodStatus,
} from '../../../../api/schema/generated/types/core-v1.ts'
import { isSidecar, latest, type PodRuntimeState, type PodWorkerState } from '../../model/state.ts'
import { deadlineAtMs, hasCompleted } from '../plan/completion.ts'
import { computeResizeActions, podBeforeResize } from '../plan/resize.ts'
import { isOutdated, shouldRestart } from '../plan/restart.ts'
import { podConditions } from './conditions.ts'
import { type ContainerStatusInput, containerStatus } from './container-status.ts'
import { podLevelResources, resizeConditions } from './resize-status.ts'

export interface StatusInput {
  pod: Pod
  runtime: PodRuntimeState
  memory: PodWorkerState
  stage: 'running' | 'terminating' | 'terminated'
  /** The node's addresses, the primary address first. */
  hostIPs: readonly string[]
  detailsOf?: ContainerStatusInput['detailsOf']
  nowMs: number
}

const deadlineExceeded = {
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
}

/** What the pod's status should be; fields of others (qosClass, foreign conditions) are not in it. */
export function podStatus(input: StatusInput): PodStatus {
  const { pod, runtime, stage, nowMs } = input
  const known = pod.status ?? {}
  const spec = pod.spec!
  const failure = input.memory.podFailure ?? (deadlineAtMs(pod) <= nowMs ? deadlineExceeded : undefined)
  const completed = hasCompleted(pod, runtime)
  const terminating = stage !== 'running' || completed || failure !== undefined
  const of = (containers: Container[], before: ContainerStatus[] | undefined) =>
    containers.map((container) =>
      containerStatus(
        { ...input, terminating },
        container,
        before?.find(({ name }) => name === container.name),
      ),
    )
  const init = of(spec.initContainers ?? [], known.initContainerStatuses)
  const containers = of(spec.containers, known.containerStatuses)
  const ephemeral = of((spec.ephemeralContainers ?? []) as Container[], known.ephemeralContainerStatuses)
  const restarts = (container: Container, exitCode: number) => {
    const newest = latest(runtime.containers, container.name)
    return (
      shouldRestart(pod, container, { exitCode, wasStopped: newest?.wasStopped }) ||
      (newest !== undefined && (newest.isReplaced || isOutdated(pod, runtime.containers, newest)))
    )
  }
  let phase = phaseOf(pod, { init, containers }, restarts)
  let podFailure: { reason?: string; message?: string } = {}
  if (known.phase === 'Failed' || known.phase === 'Succeeded') {
    phase = known.phase
    podFailure = { reason: known.reason, message: known.message }
  } else if (failure !== undefined) {
    const { reason, message } = failure
    // The owner of a failed pod force-deletes it and starts a replacement, so the pod fails only after its containers
    // have stopped.
    if (!anyRunning([...init, ...containers])) phase = 'Failed'
    else if (phase !== 'Pending') phase = 'Running'
    podFailure = { reason, message }
  } else if ((phase === 'Succeeded' || phase === 'Failed') && anyRunning([...init, ...containers])) {
    // Sidecars are still terminating, and the status must not change after a terminal phase.
    phase = 'Running'
  } else if (stage === 'terminated' && (phase === 'Running' || phase === 'Pending')) {
    const failed = containers.some(
      ({ state, lastState }) => (state?.terminated ?? lastState?.terminated)?.exitCode !== 0,
    )
    phase = failed ? 'Failed' : 'Succeeded'
  }
  const ips = spec.hostNetwork ? [...input.hostIPs] : (runtime.sandboxes[0]?.ips ?? [])
  const podIPs = ips.length > 0 || stage === 'running' ? ips : (known.podIPs ?? []).map(({ ip }) => ip!)
  const status: PodStatus = {
    observedGeneration: pod.metadata?.generation,
    phase,
    ...podFailure,
    conditions: [
      ...disruptionOf(input),
      ...resizeConditions(pod, input.memory.resize, nowMs),
      ...podConditions(pod, runtime, phase, { init, containers }, nowMs),
    ],
    ...podLevelResources(pod, podBeforeResize(pod, computeResizeActions(pod, runtime, input.memory).update)),
    hostIP: input.hostIPs[0],
    hostIPs: input.hostIPs.map((ip) => ({ ip })),
    podIP: podIPs[0],
    podIPs: podIPs.map((ip) => ({ ip })),
    startTime: known.startTime ?? timestamp(nowMs),
    containerStatuses: containers,
  }
  if (init.length > 0) status.initContainerStatuses = init
  // kubectl would show a container's ContainerCreating instead of the reason why the pod was rejected.
  if (
    podFailure.reason &&
    [...init, ...containers].every(({ state, lastState }) => state?.waiting && !lastState?.terminated)
  )
    status.containerStatuses = status.initContainerStatuses = undefined
  if (ephemeral.length > 0) status.ephemeralContainerStatuses = ephemeral
  return status
}

function disruptionOf({ pod, memory, nowMs }: StatusInput): PodCondition[] {
  if (!memory.podFailure?.isDisruption) return []
  const type = 'DisruptionTarget'
  const before = pod.status?.conditions?.find((condition) => condition.type === type && condition.status === 'True')
  const { message } = memory.podFailure
  const lastTransitionTime = before?.lastTransitionTime ?? timestamp(nowMs)
  const observedGeneration = pod.metadata?.generation
  return [{ type, status: 'True', reason: 'TerminationByKubelet', message, lastTransitionTime, observedGeneration }]
}

function anyRunning(statuses: ContainerStatus[]): boolean {
  return statuses.some(({ state }) => state?.running)
}

/** Upstream: kubelet's getPhase. `restarts` says whether a container with a given exit is restarted. */
function phaseOf(
  pod: Pod,
  statuses: { init: ContainerStatus[]; containers: ContainerStatus[] },
  restarts: (container: Container, exitCode: number) => boolean,
): string {
  const { initContainers = [], containers } = pod.spec!
  const endOf = ({ state, lastState }: ContainerStatus) =>
    state?.terminated ?? (state?.waiting ? lastState?.terminated : undefined)
  let pending = 0
  for (const container of initContainers) {
    const status = statuses.init.find(({ name }) => name === container.name)
    const ended = status && endOf(status)
    if (isSidecar(container)) {
      if (!status?.started && !ended) pending++
    } else if (ended && ended.exitCode !== 0) {
      if (!restarts(container, ended.exitCode)) return 'Failed'
      pending++
    } else if (!ended) pending++
  }
  const begun = statuses.containers.some(({ containerID }) => containerID)
  if (pending > 0 && !begun) return 'Pending'
  const ends = statuses.containers.map(endOf)
  const isRunning = anyRunning(statuses.containers)
  if (statuses.containers.some(({ state }, index) => !state?.running && !ends[index])) return 'Pending'
  const areOver = ends.every((end, index) => end && !restarts(containers[index]!, end.exitCode))
  if (isRunning || !areOver) return 'Running'
  return ends.every((end) => end!.exitCode === 0) ? 'Succeeded' : 'Failed'
}
