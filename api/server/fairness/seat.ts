import type { Seat } from '../request/seat.ts'
import type { SliceOwner } from './time-slicer.ts'

/**
 * How long a client may leave a piece of its answer unread before others get its seat. Not shorter: each list under way takes memory, and
 * a busy client reads slowly.
 */
const idleMs = 10_000

/** Requests CPU time. Returns undefined if the work may run at once. */
export type AcquireSlice = (owner: SliceOwner, costUs: number, goesOn: boolean) => Promise<void> | undefined

/** A seat of a priority level; a client that does not read its answer loses it, and gets the rest even so. */
export class LevelSeat implements Seat {
  readonly #owner: SliceOwner
  readonly #turn: AcquireSlice
  readonly #free: () => void
  #timer: ReturnType<typeof setTimeout> | undefined
  #isFree = false
  #isWaiting = false
  #isKept = false

  constructor(owner: SliceOwner, turn: AcquireSlice, free: () => void) {
    this.#owner = owner
    this.#turn = turn
    this.#free = free
  }

  get isKept(): boolean {
    return this.#isKept
  }

  keep(): void {
    this.#isKept = true
    this.#timer = setTimeout(this.#idle, idleMs)
  }

  proceed(costUs: number): Promise<void> | undefined {
    this.#timer?.refresh()
    const turn = this.#turn(this.#owner, costUs, true)
    if (!turn) return undefined
    this.#isWaiting = true
    return turn.then(() => {
      this.#isWaiting = false
      this.#timer?.refresh()
    })
  }

  #idle = (): void => {
    if (this.#isWaiting) this.#timer?.refresh()
    else this.leave()
  }

  leave(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    if (this.#isFree) return
    this.#isFree = true
    this.#free()
  }
}
