import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { isSidecar, latest, type PodRuntimeState } from '../../model/state.ts'
import { hasReportedEnd, isOutdated, shouldRestart } from './restart.ts'

/** When activeDeadlineSeconds is over. */
export function deadlineAtMs(pod: Pod): number {
  const seconds = pod.spec?.activeDeadlineSeconds
  const start = pod.status?.startTime
  return seconds === undefined || !start ? Number.POSITIVE_INFINITY : Date.parse(start) + seconds * 1000
}

/** Whether all containers have terminated permanently, or an init container has failed permanently. */
export function hasCompleted(pod: Pod, { containers }: PodRuntimeState): boolean {
  const ended = (container: Container) => {
    const state = latest(containers, container.name)
    if (state?.state !== 'exited' || state.isReplaced || shouldRestart(pod, container, state)) return undefined
    return isOutdated(pod, containers, state) ? undefined : state
  }
  if (pod.spec!.initContainers?.some((init) => !isSidecar(init) && (ended(init)?.exitCode ?? 0) !== 0)) return true
  return pod.spec!.containers.every((one) => (latest(containers, one.name) ? ended(one) : hasReportedEnd(pod, one)))
}
