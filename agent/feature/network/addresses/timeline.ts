/** Adds to each judgement when it began, and tells a first start from an outage. Pure. */
import type { Judged } from './judge.ts'
import type { AddressState } from './shared/address-state.ts'

/** For the first pod to become ready. A workload without a ready pod is alerted after the same time. */
export const podStartMs = 5 * 60_000
/** For a new address to be announced. */
export const announceMs = 45_000

interface Entry {
  state: AddressState
  /** When it was last without a workload, or was created. Absent once it has served. */
  wantedSinceMs?: number
  /** The nodes of its pods when it last served. */
  podNodes?: string[]
}

export class Timeline {
  #entries = new Map<string, Entry>()

  get states(): AddressState[] {
    return [...this.#entries.values()].map(({ state }) => state)
  }

  update(judged: readonly Judged[], nowMs: number): void {
    this.#entries = new Map(judged.map((one) => [one.id, next(this.#entries.get(one.id), one, nowMs)]))
  }
}

/** An edge node cannot tell a Service that is scaled to zero from one whose pods are pending. */
const mayBeScaledToZero = ({ state, reason }: Pick<AddressState, 'state' | 'reason'>): boolean =>
  reason === 'scaled-to-zero' || (state === 'unknown' && reason === 'no-ready-pod')

function next(entry: Entry | undefined, { createdMs, nodes, ...judged }: Judged, nowMs: number): Entry {
  const before = entry?.state
  const since = (state: AddressState['state']): number => (before?.state === state ? before.sinceMs : nowMs)
  if (judged.state === 'serving') return { state: { ...judged, sinceMs: since('serving') }, podNodes: nodes }
  const wantedSinceMs = before === undefined ? createdMs : mayBeScaledToZero(before) ? nowMs : entry!.wantedSinceMs
  const kept = { wantedSinceMs, podNodes: entry?.podNodes }
  if (judged.state !== 'down') return { ...kept, state: { ...judged, nodes, sinceMs: since(judged.state) } }
  const lacksPod = judged.reason === 'no-ready-pod' || judged.reason === 'pods-unreachable'
  if (wantedSinceMs !== undefined && nowMs - wantedSinceMs < (lacksPod ? podStartMs : announceMs))
    return { ...kept, state: { ...judged, state: 'idle', reason: 'starting', sinceMs: since('idle') } }
  const wasSuspected = before?.state === 'unknown' && before.reason === 'pods-unreachable'
  const sinceMs = wasSuspected && judged.reason === 'pods-unreachable' ? before.sinceMs : since('down')
  // The pod of a dead server is replaced during the outage, and the server stays its cause.
  const podNodes = entry?.podNodes ?? (nodes?.length ? nodes : undefined)
  return lacksPod
    ? { wantedSinceMs, podNodes, state: { ...judged, nodes: podNodes, sinceMs } }
    : { ...kept, state: { ...judged, nodes, sinceMs } }
}
