import { type AddressState, addressReasons } from '../../network/addresses/index.ts'
import type { Change, RecordedSubject } from './record.ts'
import type { RecordFile } from './record-file.ts'

export interface AddressFacts {
  nowMs: number
  isLost(node: string): boolean
  namespaceUid(name: string): string | undefined
}

/** A state's own time is used up to this age. An older state began before this node recorded it. */
const maxBackdatingMs = 60_000
/** After the agent's start, an address may be missing from the list for this long although it is published. */
const listingMs = 2 * 60_000

/** Records the states of the published addresses of this node's site. */
export class AddressObserver {
  /** The addresses that were listed in this run of the agent, each with its last holder. */
  readonly #holders = new Map<string, string | undefined>()
  #startedMs: number | undefined

  constructor(private readonly file: RecordFile) {}

  update(states: readonly AddressState[], facts: AddressFacts): void {
    const { file } = this
    this.#startedMs ??= facts.nowMs
    const listed = new Set<string>()
    for (const state of states) {
      const { kind, namespace, name, host, site } = state
      const namespaceUid = namespace === '' ? '' : facts.namespaceUid(namespace)
      if (namespaceUid === undefined) continue
      const id = `${namespaceUid} ${site} ${state.id}`
      const address = state.id.includes(state.address) ? state.address : undefined
      const subject: RecordedSubject = { type: 'address', kind, namespace, namespaceUid, name, host, address, site }
      listed.add(id)
      file.set(id, subject, this.#changeOf(id, state, facts))
      this.#holders.set(id, state.holder ?? this.#holders.get(id))
    }
    const isListComplete = facts.nowMs - this.#startedMs > listingMs
    for (const { id, subject } of file.record.tracks.values()) {
      if (subject?.type !== 'address' || listed.has(id)) continue
      const isWithdrawn = this.#holders.delete(id) || isListComplete || file.record.last(id)?.state === 'idle'
      file.set(id, subject, { atMs: facts.nowMs, state: isWithdrawn ? 'idle' : 'unknown' })
    }
  }

  #changeOf(
    id: string,
    { state, reason, holder, observer, nodes = [], sinceMs }: AddressState,
    facts: AddressFacts,
  ): Change {
    const { nowMs } = facts
    const last = this.file.record.last(id)
    const isNewState = last?.state !== state && this.#holders.has(id)
    const atMs = isNewState && state === 'down' ? Math.min(nowMs, Math.max(sinceMs, nowMs - maxBackdatingMs)) : nowMs
    if (state === 'unknown' || state === 'idle') return { atMs, state }
    const isHolder = holder === observer || undefined
    if (state === 'serving') return { atMs, state, isHolder }
    const suspects = reason === 'unannounced' ? [this.#holders.get(id) ?? []].flat() : nodes
    const silentNodes = suspects.filter(facts.isLost).slice(0, 3)
    if (silentNodes.length > 0) return { atMs, state, isHolder, silentNodes }
    return { atMs, state, isHolder, cause: reason && addressReasons[reason] }
  }
}
