/** Decides when a pod's volumes are brought up to date with the API's objects. */

import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'

export type VolumeRefresh = { state: 'unscheduled' } | { state: 'scheduled'; atMs: number } | { state: 'outdated' }

export type RefreshEvent =
  /** A ConfigMap, a Secret or another source of the volumes has changed. */
  | { type: 'sourceChanged' }
  /** The volumes could not be set up, and wait for their next attempt. */
  | { type: 'setUpFailed' }
  /** The pod runs with its volumes. `nextAtMs` is the time of the next periodic refresh. */
  | { type: 'running'; nowMs: number; nextAtMs: number }

export type RefreshAction = 'retrySetUp' | 'refresh'

export interface RefreshTransition {
  next: VolumeRefresh
  action?: RefreshAction
}

export function nextRefresh(current: VolumeRefresh, event: RefreshEvent): RefreshTransition {
  if (event.type === 'sourceChanged') return { next: { state: 'outdated' } }
  if (event.type === 'setUpFailed')
    return current.state === 'outdated' ? { next: { state: 'unscheduled' }, action: 'retrySetUp' } : { next: current }
  const next = { state: 'scheduled', atMs: event.nextAtMs } as const
  if (current.state === 'unscheduled') return { next }
  if (current.state === 'scheduled' && event.nowMs < current.atMs) return { next: current }
  return { next, action: 'refresh' }
}

/** Whether the pod has volumes that the worker refreshes while it runs. */
export function hasUpdatedVolumes({ spec }: Pod): boolean {
  return (spec!.volumes ?? []).some((v) => !(v.emptyDir ?? v.hostPath ?? v.image ?? v.nfs))
}
