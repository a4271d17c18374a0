import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Condition } from '../model/plan.ts'

export interface Obstacle {
  message: string
  /** Waiting longer is unlikely to help. */
  isFinal?: boolean
}

const finalReasons = new Set(['ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName'])
const toleratedRestarts = 3

export const awaitingHealth: Obstacle = { message: 'waiting for its health check' }

/** Why a pod does not meet a condition of `depends_on`. Undefined if it does. */
export function obstacleOf({ status }: Pod, condition: Condition): Obstacle | undefined {
  const container = status?.containerStatuses?.[0]
  const { waiting, running, terminated } = container?.state ?? {}
  if (status?.phase === 'Succeeded')
    return condition === 'service_healthy'
      ? { message: 'exited instead of becoming healthy', isFinal: true }
      : undefined
  if (running) {
    if (condition === 'service_completed_successfully') return { message: 'waiting for it to complete' }
    return condition === 'service_healthy' && !container!.ready ? awaitingHealth : undefined
  }
  const exit = terminated ?? container?.lastState?.terminated
  const isFailed = status?.phase === 'Failed'
  if (exit) {
    const message = `exited with status ${exit.exitCode} (${(exit.reason === 'StartError' && exit.message) || exit.reason})`
    return { message, isFinal: isFailed || (exit.exitCode !== 0 && container!.restartCount >= toleratedRestarts) }
  }
  const unscheduled = status?.conditions?.find(({ reason }) => reason === 'Unschedulable')
  return {
    message: status?.message || waiting?.message || unscheduled?.message || 'starting',
    isFinal: isFailed || finalReasons.has(waiting?.reason ?? ''),
  }
}
