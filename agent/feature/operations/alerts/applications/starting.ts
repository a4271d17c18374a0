/** Separates a workload that is starting from one that has failed. Pure. */
import type { ContainerStatus, Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { maxStartMs } from './diagnosis/objects.ts'

/** For a pod to be created and scheduled, which includes provisioning its volumes. */
const maxSchedulingMs = 45_000
const normalWaits = ['ContainerCreating', 'PodInitializing', 'WaitingForSiteLog']

/**
 * @param pods the workload's pods, none of which counts as ready yet
 * @param isBlocked they lack something, such as a Secret that an operator may still create
 */
export function isStarting(
  workload: Pick<Pod, 'metadata'>,
  pods: readonly Pod[],
  nodeOf: (name: string) => Node | undefined,
  nowMs: number,
  isBlocked = false,
): boolean {
  const isWithin = (ms: number, time?: string | null): boolean => Math.abs(nowMs - Date.parse(time ?? '')) < ms
  const current = pods.filter(({ status }) => status?.phase !== 'Failed' && status?.phase !== 'Succeeded')
  if (current.length === 0) return isWithin(maxSchedulingMs, workload.metadata?.creationTimestamp)
  return current.every(({ metadata, spec, status }) => {
    if (!spec?.nodeName) return isWithin(maxSchedulingMs, metadata?.creationTimestamp)
    const ready = nodeOf(spec.nodeName)?.status?.conditions?.find(({ type }) => type === 'Ready')
    if (ready?.status !== 'True') return false
    if (metadata?.deletionTimestamp) return isWithin(maxSchedulingMs, metadata.deletionTimestamp)
    if ([...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(hasFailed)) return false
    if (isBlocked) return isWithin(maxSchedulingMs, metadata?.creationTimestamp)
    return isWithin(maxStartMs, metadata?.creationTimestamp) || isWithin(maxStartMs, ready.lastTransitionTime)
  })
}

function hasFailed({ state, lastState }: ContainerStatus): boolean {
  if (state?.waiting?.reason && !normalWaits.includes(state.waiting.reason)) return true
  // A container that ended with its server has another reason.
  return ['Error', 'OOMKilled', 'StartError'].includes((state?.terminated ?? lastState?.terminated)?.reason ?? '')
}
