import { createHash, randomBytes } from 'node:crypto'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import { FairSlots } from '../../../../../mesh/concurrency/fair-slots.ts'

export const newSecret = (): string => randomBytes(32).toString('base64url')

/** Secrets are looked up and compared by digest, so that timing reveals nothing about them. */
export const digestOf = (secret: string): string => createHash('sha256').update(secret).digest('base64')

/** Beyond this number, the owner with the most secrets loses the oldest one. */
const maxWaiting = 1024
const maxOfOneOwner = 256

/** Secrets that can be used once, within a time limit. */
export class SingleUse<Value> {
  readonly #waiting = new Map<string, { value: Value; endMs: number }>()
  readonly #slots = new FairSlots<string>(maxWaiting, maxOfOneOwner, () => true)

  constructor(
    private readonly clock: Clock,
    private readonly lifetimeMs: number,
  ) {}

  /** `owner` is the requester: a source address or a user. */
  issue(value: Value, owner: string): string {
    const forget = (digest: string) => this.#forget(digest)
    // No room: every owner has a single one.
    if (!this.#slots.makeRoom(owner, forget)) forget(this.#waiting.keys().next().value!)
    const secret = newSecret()
    const digest = digestOf(secret)
    this.#waiting.set(digest, { value, endMs: this.clock.monotonicMs() + this.lifetimeMs })
    this.#slots.add(owner, digest)
    return secret
  }

  /** Undefined for one that is unknown, used or too old. */
  take(secret: string): Value | undefined {
    const digest = digestOf(secret)
    const found = this.#waiting.get(digest)
    this.#forget(digest)
    return found && this.clock.monotonicMs() <= found.endMs ? found.value : undefined
  }

  #forget(digest: string): void {
    this.#waiting.delete(digest)
    this.#slots.delete(digest)
  }
}
