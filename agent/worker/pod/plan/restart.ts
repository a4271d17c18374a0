import type { Container, ContainerRestartRule, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { backoffMs, nextBackoffMs } from '../../../../mesh/clock/backoff.ts'
import type { BackOff, ContainerState } from '../../model/state.ts'

/** Upstream's figures (kubelet: MaxContainerBackOff, backOffPeriod). */
const crashLoopBackoff = { firstMs: 10_000, maxMs: 300_000 }
/** A container that ran this long begins anew. */
const resetAfterMs = 2 * crashLoopBackoff.maxMs

/** Whether an ended container is to be started again. Upstream: podutil.ContainerShouldRestart. */
export function shouldRestart(pod: Pod, container: Container, exitCode: number): boolean {
  if (ruleFor(container, exitCode) !== undefined) return true
  switch (container.restartPolicy ?? pod.spec?.restartPolicy) {
    case 'Never':
      return false
    case 'OnFailure':
      return exitCode !== 0
    default:
      return true
  }
}

/** What the first of a container's rules that fits says to do. */
function ruleFor({ restartPolicyRules = [] }: Container, exitCode: number): string | undefined {
  const fits = ({ exitCodes: { operator, values = [] } = { operator: '' } }: ContainerRestartRule) =>
    operator === 'In' ? values.includes(exitCode) : operator === 'NotIn' && !values.includes(exitCode)
  return restartPolicyRules.find(fits)?.action
}

/** Whether this end makes all containers of the pod begin anew. */
export function restartsAllContainers(container: Container, { state, exitCode }: ContainerState): boolean {
  return state === 'exited' && ruleFor(container, exitCode) === 'RestartAllContainers'
}

/** When a container last ended by whose rule all begin anew; 0 where none has, undefined for a pod without such a rule. */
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
 * Whether a container was made before that end was known: it is ended, and started again, init containers too. By its own
 * time alone one would be missed that is made while another ends.
 */
export function isOutdated(pod: Pod, containers: readonly ContainerState[], container: ContainerState): boolean {
  return (container.afterMs ?? container.createdAtMs) < (lastRestartAllMs(pod, containers) ?? 0)
}

/**
 * The back-off of a container's next start. The first restart is at once; then 10 s, doubling to 5 minutes, counted
 * from when it ended. After a restart of the worker it is derived from the restart count.
 */
export function backOffOf(known: BackOff | undefined, ended: ContainerState): BackOff {
  if (known) return known
  const delayMs = backoffMs(crashLoopBackoff, ended.attempt)
  return { delayMs, sinceMs: ended.startedAtMs }
}

/** When a container that ended may be started again. */
export function restartAtMs(backOff: BackOff, ended: ContainerState): number {
  if (ended.finishedAtMs - backOff.sinceMs > resetAfterMs) return 0
  return backOff.delayMs === 0 ? 0 : ended.finishedAtMs + backOff.delayMs
}

/** What to remember when it is started again. */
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
