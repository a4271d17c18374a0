import type {
  Container,
  ContainerRestartRule,
  ContainerStatus,
  Pod,
} from '../../../../api/schema/generated/types/core-v1.ts'
import { backoffMs, nextBackoffMs } from '../../../../mesh/clock/backoff.ts'
import type { BackOff, ContainerState, PodRuntimeState } from '../../model/state.ts'

/** Upstream's values (kubelet: MaxContainerBackOff, backOffPeriod). */
const crashLoopBackoff = { firstMs: 10_000, maxMs: 300_000 }
/** The back-off resets after a container has run this long. */
const resetAfterMs = 2 * crashLoopBackoff.maxMs

/** Whether an exited container must be restarted. Upstream: podutil.ContainerShouldRestart. */
export function shouldRestart(
  pod: Pod,
  container: Container,
  { exitCode, wasStopped = false }: Pick<ContainerState, 'exitCode' | 'wasStopped'>,
): boolean {
  if (ruleFor(container, exitCode) !== undefined) return true
  switch (container.restartPolicy ?? pod.spec?.restartPolicy) {
    case 'Never':
      return false
    case 'OnFailure':
      return exitCode !== 0 || wasStopped
    default:
      return true
  }
}

/** The action of the first restart rule that matches the exit code. */
function ruleFor({ restartPolicyRules = [] }: Container, exitCode: number): string | undefined {
  const fits = ({ exitCodes: { operator, values = [] } = { operator: '' } }: ContainerRestartRule) =>
    operator === 'In' ? values.includes(exitCode) : operator === 'NotIn' && !values.includes(exitCode)
  return restartPolicyRules.find(fits)?.action
}

/** Whether this container's exit triggers RestartAllContainers. */
export function restartsAllContainers(container: Container, { state, exitCode }: ContainerState): boolean {
  return state === 'exited' && ruleFor(container, exitCode) === 'RestartAllContainers'
}

/** When a container exit last triggered RestartAllContainers; 0 if never, undefined if the pod has no such rule. */
export function lastRestartAllMs({ spec }: Pod, containers: readonly ContainerState[]): number | undefined {
  const ruled = [...(spec!.initContainers ?? []), ...spec!.containers].filter(({ restartPolicyRules }) =>
    restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
  )
  if (ruled.length === 0) return undefined
  const ends = containers.filter((ended) =>
    ruled.some((one) => one.name === ended.name && restartsAllContainers(one, ended)),
  )
  return Math.max(0, ...ends.map(({ finishedAtMs }) => finishedAtMs))
}

/**
 * Whether a container was created before the last RestartAllContainers was known, and so must be restarted (init
 * containers too). Comparing creation times alone would miss a container created while another exits.
 */
export function isOutdated(pod: Pod, containers: readonly ContainerState[], container: ContainerState): boolean {
  return (container.afterMs ?? container.createdAtMs) < (lastRestartAllMs(pod, containers) ?? 0)
}

/**
 * The back-off before a container's next start. The first restart is immediate; then 10 s, doubling up to 5 minutes,
 * counted from the exit. After an agent restart it is derived from the restart count. A boot, which also ends the
 * sandbox, resets it as in the kubelet, because every earlier boot has raised that count too.
 */
export function backOffOf(known: BackOff | undefined, ended: ContainerState, { sandboxes }: PodRuntimeState): BackOff {
  if (known) return known
  const hasSandbox = sandboxes.some(({ id, ready }) => ready && id === ended.sandboxId)
  const delayMs = hasSandbox ? backoffMs(crashLoopBackoff, ended.attempt) : 0
  return { delayMs, sinceMs: ended.startedAtMs }
}

/** When a container that ended may be started again. */
export function restartAtMs(backOff: BackOff, ended: ContainerState): number {
  if (ended.finishedAtMs - backOff.sinceMs > resetAfterMs) return 0
  return backOff.delayMs === 0 ? 0 : ended.finishedAtMs + backOff.delayMs
}

/** The back-off to store when the container is restarted. */
export function raiseBackOff(backOff: BackOff, ended: ContainerState, nowMs: number): BackOff {
  if (backOff.delayMs === 0 || ended.finishedAtMs - backOff.sinceMs > resetAfterMs) {
    return { delayMs: crashLoopBackoff.firstMs, sinceMs: nowMs }
  }
  return { delayMs: nextBackoffMs(crashLoopBackoff, backOff.delayMs), sinceMs: nowMs }
}

export function describeDelay(delayMs: number): string {
  const seconds = Math.round(delayMs / 1000)
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`
}

/** The failure of a pod that may run only once and has begun, if a rebuilt runtime no longer knows that. */
export function lostRunFailure(
  { metadata, spec, status }: Pod,
  { containers }: PodRuntimeState,
): { reason: string; message: string } | undefined {
  if (spec!.restartPolicy !== 'Never' || containers.length > 0 || metadata!.deletionTimestamp) return undefined
  if (status?.phase !== 'Pending' && status?.phase !== 'Running') return undefined
  const all = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
  const message = 'The container runtime has lost the containers of this pod, whose restart policy is Never'
  return all.some(({ state }) => state?.running) ? { reason: 'ContainerStatusUnknown', message } : undefined
}

/** The restart count for a container of which the runtime has no instance. The status knows whether one has run. */
export function nextAttempt(known: ContainerStatus | undefined): number {
  const hasRun = known?.containerID && known.state?.waiting?.reason !== 'ContainerCreating'
  return (known?.restartCount ?? 0) + (hasRun ? 1 : 0)
}

/** Whether a container that may run only once has finished according to the pod's status. A repair may have removed it from the runtime. */
export function hasReportedEnd(pod: Pod, container: Container): boolean {
  const ended = pod.status?.containerStatuses?.find(({ name }) => name === container.name)?.state?.terminated
  return pod.spec!.restartPolicy === 'Never' && ended !== undefined && !shouldRestart(pod, container, ended)
}
