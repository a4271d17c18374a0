import { shortened } from '../../../../api/object/short-text.ts'
import { timestamp } from '../../../../api/object/time.ts'
import type {
  ContainerState as ApiContainerState,
  Container,
  ContainerStateTerminated,
  ContainerStatus,
  Pod,
} from '../../../../api/schema/generated/types/core-v1.ts'
import {
  type ContainerState,
  isPastPostStart,
  isSidecar,
  latest,
  type PodRuntimeState,
  type PodWorkerState,
  probeResult,
} from '../../model/state.ts'
import { crashLoopMessage } from '../plan/plan.ts'
import { actuatedSize } from '../plan/resize.ts'
import { backOffOf, describeDelay, nextAttempt, restartAtMs, shouldRestart } from '../plan/restart.ts'

export interface ContainerStatusInput {
  pod: Pod
  runtime: PodRuntimeState
  memory: PodWorkerState
  nowMs: number
  /** The pod is terminating, so no container is reported as waiting. */
  terminating: boolean
  /** Status fields that come from the node rather than the runtime. */
  detailsOf?(container: Container, instance: ContainerState): Partial<ContainerStatus>
}

const containerId = (id: string) => `containerd://${id}`

/** The status of one container. `known` is the status in the API, used when the runtime has lost the container. */
export function containerStatus(
  input: ContainerStatusInput,
  container: Container,
  known: ContainerStatus | undefined,
): ContainerStatus {
  const { runtime, memory } = input
  const newest = latest(runtime.containers, container.name)
  const isInit = input.pod.spec!.initContainers?.includes(container) === true
  if (!newest) return withoutInstance(input, container, known)
  const previous = runtime.containers
    .filter(({ name, attempt, state }) => name === container.name && attempt < newest.attempt && state === 'exited')
    .reduce<ContainerState | undefined>((a, b) => (a && a.attempt > b.attempt ? a : b), undefined)
  const lastState: ApiContainerState = previous ? { terminated: terminated(previous) } : (known?.lastState ?? {})
  const status: ContainerStatus = {
    name: container.name,
    state: instanceState(newest),
    lastState,
    ready: false,
    restartCount: newest.attempt,
    image: shortened(newest.image || container.image || ''),
    imageID: newest.imageRef,
    containerID: containerId(newest.id),
    started: false,
    ...resourcesOf(input, container, newest),
    ...input.detailsOf?.(container, newest),
    user: newest.user,
  }
  const waiting = newest.state === 'exited' ? waitingAgain(input, container, newest) : undefined
  if (waiting) {
    status.state = { waiting }
    status.lastState = { terminated: terminated(newest) }
  }
  keepTerminationMessage(status, known)
  if (newest.state === 'running') {
    const probes = memory.probes.get(newest.id)
    const { startupProbe, readinessProbe } = container
    status.started = isPastPostStart(memory, newest.id) && probeResult(startupProbe, probes?.startup) === 'success'
    // An init container is ready once it is done.
    const isStopping = memory.podFailure || memory.suspension || memory.departure === 'unready'
    const isReady = (!isInit || isSidecar(container)) && !isStopping
    status.ready = isReady && status.started && probeResult(readinessProbe, probes?.readiness) === 'success'
  } else if (isInit && !isSidecar(container)) status.ready = newest.state === 'exited' && newest.exitCode === 0
  return status
}

/**
 * The termination message file is removed when the pod terminates, so after an agent restart only the status has the
 * message.
 */
function keepTerminationMessage({ state, lastState }: ContainerStatus, known: ContainerStatus | undefined): void {
  const told = [known?.state?.terminated, known?.lastState?.terminated]
  for (const ended of [state?.terminated, lastState?.terminated]) {
    const message = told.find((one) => one?.containerID === ended?.containerID)?.message
    if (ended && message) ended.message ??= message
  }
}

/** The actual resources of a running container, else the allocated ones. Upstream: convertContainerStatusResources. */
function resourcesOf({ memory }: ContainerStatusInput, { resources = {} }: Container, newest: ContainerState) {
  const given = newest.state === 'running' ? actuatedSize(memory, newest)?.own : undefined
  return { allocatedResources: resources.requests, resources: given ?? resources }
}

function withoutInstance(
  { pod, memory, terminating }: ContainerStatusInput,
  container: Container,
  known: ContainerStatus | undefined,
): ContainerStatus {
  if (known?.state?.terminated) return known
  // The container ran, but the runtime has lost it (e.g. the disk was replaced). It is only known to have stopped.
  const message = 'The container could not be located'
  const lost = known?.state?.running && { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown', message } }
  if (terminating && lost) return { ...known, state: lost, ready: false, started: false }
  // Also for init containers: with any other reason, kubectl shows the container as stuck.
  const initializing = (pod.spec!.initContainers?.length ?? 0) > 0
  const waiting = waitingReason(memory, container.name) ?? {
    reason: initializing ? 'PodInitializing' : 'ContainerCreating',
  }
  return {
    name: container.name,
    state: { waiting },
    lastState: lost ?? known?.lastState ?? {},
    ready: false,
    restartCount: nextAttempt(known),
    image: shortened(container.image ?? ''),
    imageID: '',
    started: false,
  }
}

/** Errors quote the pod's image, command and paths. A termination message is no longer than this either. */
const maxMessageLength = 4096

function waitingReason({ images, failures, hold }: PodWorkerState, name: string) {
  if (hold) return hold
  const image = images.get(name)
  const waiting = image?.state === 'failed' ? image.waiting : failures.get(name)?.waiting
  return waiting?.message ? { ...waiting, message: shortened(waiting.message, maxMessageLength) } : waiting
}

/** The waiting reason of an exited container that will be restarted. */
function waitingAgain(
  { pod, runtime, memory, nowMs, terminating }: ContainerStatusInput,
  container: Container,
  ended: ContainerState,
) {
  if (terminating || !shouldRestart(pod, container, ended)) return undefined
  const isInit = pod.spec!.initContainers?.includes(container) && !isSidecar(container)
  if (isInit && ended.exitCode === 0) return undefined
  const backOff = backOffOf(memory.backOffs.get(container.name), ended, runtime)
  if (restartAtMs(backOff, ended) > nowMs) {
    return {
      reason: 'CrashLoopBackOff',
      message: crashLoopMessage(pod, container.name, describeDelay(backOff.delayMs)),
    }
  }
  return waitingReason(memory, container.name)
}

function instanceState(container: ContainerState): ApiContainerState {
  switch (container.state) {
    case 'running':
      return { running: { startedAt: timestamp(container.startedAtMs) } }
    case 'exited':
      return { terminated: terminated(container) }
    case 'created':
      return { waiting: { reason: 'ContainerCreating' } }
    default:
      return { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown', containerID: containerId(container.id) } }
  }
}

function terminated(container: ContainerState): ContainerStateTerminated {
  const state: ContainerStateTerminated = {
    exitCode: container.exitCode,
    reason: container.reason || (container.exitCode === 0 ? 'Completed' : 'Error'),
    startedAt: container.startedAtMs > 0 ? timestamp(container.startedAtMs) : undefined,
    finishedAt: timestamp(container.finishedAtMs),
    containerID: containerId(container.id),
  }
  if (container.message) state.message = shortened(container.message, maxMessageLength)
  return state
}
