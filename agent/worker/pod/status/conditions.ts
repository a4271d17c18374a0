import { shortened } from '../../../../api/object/short-text.ts'
import { timestamp } from '../../../../api/object/time.ts'
import type { ContainerStatus, Pod, PodCondition } from '../../../../api/schema/generated/types/core-v1.ts'
import { isSidecar, latest, type PodRuntimeState } from '../../model/state.ts'
import { isOutdated, lastRestartAllMs } from '../plan/restart.ts'

type ConditionState = Pick<PodCondition, 'status' | 'reason' | 'message'>

const yes: ConditionState = { status: 'True' }

/**
 * The conditions that the worker owns, with lastTransitionTime kept where nothing changed.
 * Upstream: GenerateContainersReadyCondition and its neighbours.
 */
export function podConditions(
  pod: Pod,
  runtime: PodRuntimeState,
  phase: string,
  statuses: { init: ContainerStatus[]; containers: ContainerStatus[] },
  nowMs: number,
): PodCondition[] {
  const containersReady = readiness(pod, phase, statuses)
  const states: Record<string, ConditionState> = {
    PodReadyToStartContainers: runtime.sandboxes[0]?.ready ? yes : { status: 'False', reason: 'PodSandboxNotReady' },
    Initialized: initialized(pod, phase, statuses.init),
    Ready: containersReady.status === 'True' ? gates(pod) : containersReady,
    ContainersReady: containersReady,
    PodScheduled: yes,
    ...restartOfAll(pod, runtime, phase),
  }
  return Object.entries(states).map(([type, condition]) => {
    const before = pod.status?.conditions?.find((condition) => condition.type === type)
    const lastTransitionTime = before?.status === condition.status ? before.lastTransitionTime : timestamp(nowMs)
    const observedGeneration = pod.metadata?.generation
    return { type, ...condition, lastProbeTime: undefined, lastTransitionTime, observedGeneration }
  })
}

/** Only for pods with a RestartAllContainers rule. */
function restartOfAll(pod: Pod, { containers }: PodRuntimeState, phase: string): Record<string, ConditionState> {
  if (lastRestartAllMs(pod, containers) === undefined) return {}
  const ended = { Succeeded: 'PodCompleted', Failed: 'PodFailed' }[phase]
  const newest = [...(pod.spec!.initContainers ?? []), ...pod.spec!.containers].flatMap(
    ({ name }) => latest(containers, name) ?? [],
  )
  const isBegun = newest.some((container) => !isOutdated(pod, containers, container))
  const isRestarting = ended === undefined && newest.length > 0 && !isBegun
  const restarting = { reason: 'RestartAllContainersStarted', message: 'container exited with restart policy rule' }
  return { AllContainersRestarting: isRestarting ? { ...yes, ...restarting } : { status: 'False', reason: ended } }
}

function readiness(
  pod: Pod,
  phase: string,
  { init, containers }: { init: ContainerStatus[]; containers: ContainerStatus[] },
) {
  if (phase === 'Succeeded') return { status: 'False', reason: 'PodCompleted' }
  if (phase === 'Failed') return { status: 'False', reason: 'PodFailed' }
  const sidecars = new Set((pod.spec!.initContainers ?? []).filter((c) => isSidecar(c)).map(({ name }) => name))
  const unready = [...init.filter(({ name }) => sidecars.has(name)), ...containers].filter(({ ready }) => !ready)
  if (unready.length === 0) return yes
  const message = `containers with unready status: [${unready.map(({ name }) => name).join(' ')}]`
  return { status: 'False', reason: 'ContainersNotReady', message }
}

function gates(pod: Pod): ConditionState {
  const missing = (pod.spec!.readinessGates ?? [])
    .map(({ conditionType }) => conditionType)
    .filter((type) => pod.status?.conditions?.find((condition) => condition.type === type)?.status !== 'True')
  if (missing.length === 0) return yes
  const messages = missing.map((type) => {
    const known = pod.status?.conditions?.some((condition) => condition.type === type)
    return known
      ? `the status of pod readiness gate "${type}" is not "True", but False`
      : `corresponding condition of pod readiness gate "${type}" does not exist.`
  })
  return { status: 'False', reason: 'ReadinessGatesNotReady', message: shortened(messages.join(', '), 4096) }
}

function initialized(pod: Pod, phase: string, statuses: ContainerStatus[]): ConditionState {
  if (phase === 'Succeeded') return { ...yes, reason: 'PodCompleted' }
  const incomplete = (pod.spec!.initContainers ?? [])
    .filter((container) => {
      const status = statuses.find(({ name }) => name === container.name)
      return isSidecar(container) ? !status?.started && !status?.state?.terminated : !status?.ready
    })
    .map(({ name }) => name)
  const begun = pod.status?.containerStatuses?.some(({ containerID }) => containerID)
  if (incomplete.length === 0 || begun) return yes
  const message = `containers with incomplete status: [${incomplete.join(' ')}]`
  return { status: 'False', reason: 'ContainersNotInitialized', message }
}
