import type { ComponentInterfaces } from './component-interfaces.ts'
import type { NodeId } from './entry.ts'
import { Refusal } from './refusal.ts'

/** Leadership given away on purpose (thesis 3.10). */
export class Transfer {
  readonly #components: ComponentInterfaces
  #to: NodeId | undefined
  #begunAt = 0

  constructor(components: ComponentInterfaces) {
    this.#components = components
  }

  get isUnderWay(): boolean {
    return this.#to !== undefined
  }

  get target(): NodeId | undefined {
    return this.#to
  }

  /** Proposals are refused until the target leads, or an election timeout has passed. */
  begin(to: NodeId): Refusal | undefined {
    const { state } = this.#components
    if (to === state.id || !state.membership.current.voters.includes(to)) {
      return new Refusal('InvalidTransferee', `${to} is not another voter`)
    }
    this.#to = to
    this.#begunAt = state.now
    this.onProgress(to)
    return undefined
  }

  abort(): void {
    this.#to = undefined
  }

  tick(): void {
    const { state } = this.#components
    if (state.now - this.#begunAt >= state.limits.electionTicks) this.abort()
  }

  /** Once the target has the whole log it can win. */
  onProgress(id: NodeId): void {
    const { state } = this.#components
    if (id !== this.#to || state.progress.get(id)?.match !== state.log.lastIndex) return
    state.free({ type: 'timeout-now', to: id })
  }

  /** A leader that has just removed itself names the voter with the longest log. */
  handOver(): void {
    const { state } = this.#components
    const matchOf = (id: NodeId) => state.progress.get(id)?.match ?? 0
    const [best] = [...state.membership.current.voters].sort((a, b) => matchOf(b) - matchOf(a))
    if (best !== undefined) state.free({ type: 'timeout-now', to: best })
  }

  onTimeoutNow(): void {
    const { state, election } = this.#components
    if (state.role === 'leader' || !state.membership.current.voters.includes(state.id)) return
    election.campaign(true)
  }
}
