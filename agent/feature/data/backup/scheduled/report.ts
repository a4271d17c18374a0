/** The status, listing and warnings of a cluster's snapshots. Pure. */

import type { NodeStatus } from '../../../../framework/status.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { Listed, Listing } from '../shared/snapshots.ts'
import { snapshotsAmong } from './name.ts'
import type { SnapshotInventory } from './peer-rpc.ts'
import { copiesWanted, holdersOf, hourMs, type PlanInput, surplus as surplusOf, wanted } from './plan.ts'
import { snapshotCopiesMissing, snapshotOverdue } from './warnings.ts'

/** In `skein status`; times are ISO. */
export interface SnapshotStatus {
  /** Absent when scheduled snapshots are off. */
  everyMs?: number
  newest?: Listed
  /** When a trial restore last passed. */
  checked?: string
  /** How many snapshots the fullest node or destination holds beyond the retention; absent when none holds any. */
  surplus?: number
}

declare module '../../../../framework/status.ts' {
  interface NodeStatus {
    /** The snapshots of the whole cluster, once this node has asked the others. */
    snapshots?: SnapshotStatus
  }
}

export function listingOf(all: readonly SnapshotInventory[]): Listing {
  // A folder belongs to one node, so it gets the node's name. A server is the same for all nodes.
  const outside = all.flatMap(({ node, destinations }) =>
    destinations.map((state) => ({
      ...state,
      address: state.address.startsWith('/') ? `${node}:${state.address}` : state.address,
    })),
  )
  const everywhere = snapshotsAmong([
    ...all.flatMap(({ own }) => own),
    ...outside.flatMap(({ snapshots }) => snapshots),
  ])
  return {
    snapshots: everywhere.map(({ name, takenMs, sizeBytes }) => {
      const having = outside.filter(({ snapshots }) => snapshots.some((kept) => kept.name === name))
      const destinations = [...new Set(having.map(({ address }) => address))]
      return { name, taken: new Date(takenMs).toISOString(), sizeBytes, nodes: holdersOf(all, name), destinations }
    }),
    problems: outside.flatMap(({ address, problem }) => (problem === undefined ? [] : [`${address}: ${problem}`])),
  }
}

export function statusOf(situation: PlanInput): SnapshotStatus {
  const [newest] = wanted(situation)
  const checkedMs = Math.max(...situation.all.map(({ checkedMs = 0 }) => checkedMs))
  const counts = situation.all.flatMap(({ own, destinations }) =>
    [own, ...destinations.map(({ snapshots }) => snapshots)].map(
      (held) => surplusOf(held, situation.schedule, situation.nowMs).length,
    ),
  )
  const surplus = Math.max(...counts)
  return {
    surplus: surplus > 0 ? surplus : undefined,
    everyMs: situation.schedule.everyMs,
    newest: listingOf(situation.all).snapshots.find(({ name }) => name === newest?.name),
    checked: checkedMs > 0 ? new Date(checkedMs).toISOString() : undefined,
  }
}

/** Warns about problems that have lasted an hour. `overdueMs` is how long this node has seen a snapshot as due. */
export function snapshotWarnings(situation: PlanInput, overdueMs: number): Warning[] {
  const { all, nowMs } = situation
  const [newest] = wanted(situation)
  if (overdueMs >= hourMs) return [snapshotOverdue(newest?.takenMs)]
  if (newest === undefined || nowMs < newest.takenMs + hourMs) return []
  const holders = holdersOf(all, newest.name)
  const full = all.filter(({ node, hasRoom }) => !hasRoom && !holders.includes(node)).map(({ node }) => node)
  if (holders.length >= copiesWanted || full.length === 0) return []
  return [snapshotCopiesMissing(holders, full)]
}

/** State and text of the row in `skein status`. */
export function statusRows({ snapshots }: NodeStatus): string[][] {
  if (snapshots === undefined) return []
  const { everyMs, newest, checked, surplus } = snapshots
  const state = everyMs === undefined ? 'off' : 'on'
  if (newest === undefined) return [['backups', state, 'none was taken yet']]
  const trial = checked === undefined ? 'no trial restore has passed yet' : `last trial restore passed at ${checked}`
  const places = [...newest.nodes, ...newest.destinations].join(', ')
  const more = surplus === undefined ? '' : `; ${surplus} more than --keep (skein backup schedule --prune removes them)`
  return [['backups', state, `newest of ${newest.taken} on ${places}; ${trial}${more}`]]
}
