import { createHash, randomBytes } from 'node:crypto'
import type { Clock } from '../../../mesh/clock/clock.ts'

export const newSecret = (): string => randomBytes(32).toString('base64url')

/** Secrets are looked up and compared by this, so that the time it takes tells nothing of them. */
export const digestOf = (secret: string): string => createHash('sha256').update(secret).digest('base64')

/** Beyond these the oldest is forgotten. */
const maxWaiting = 1024

/** Secrets that are good once, and for a while. */
export class SingleUse<Value> {
  readonly #waiting = new Map<string, { value: Value; endMs: number }>()

  constructor(
    private readonly clock: Clock,
    private readonly lifetimeMs: number,
  ) {}

  issue(value: Value): string {
    if (this.#waiting.size >= maxWaiting) this.#waiting.delete(this.#waiting.keys().next().value!)
    const secret = newSecret()
    this.#waiting.set(digestOf(secret), { value, endMs: this.clock.monotonicMs() + this.lifetimeMs })
    return secret
  }

  /** Undefined for one that is unknown, used or too old. */
  take(secret: string): Value | undefined {
    const digest = digestOf(secret)
    const found = this.#waiting.get(digest)
    this.#waiting.delete(digest)
    return found && this.clock.monotonicMs() <= found.endMs ? found.value : undefined
  }
}
