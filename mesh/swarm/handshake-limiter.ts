/** HyperDHT 6.34 keeps the state of every handshake for 10 s, even a refused one, and does not limit their number. */
const windowMs = 10_000
const maxHandshakes = 2048
/** The handshakes of all peers behind NATs can arrive through one rendezvous. */
const maxHandshakesPerAddress = 512

/** Limits the handshakes per ten seconds, in total and per source address. Pure: the caller passes the time. */
export class HandshakeLimiter {
  readonly #perAddress = new Map<string, number>()
  #count = 0
  #beganAtMs = Number.NEGATIVE_INFINITY

  /** Whether one more handshake is allowed. If so, it is counted. */
  tryAcquire(host: string, nowMs: number): boolean {
    if (nowMs - this.#beganAtMs >= windowMs) {
      this.#perAddress.clear()
      this.#count = 0
      this.#beganAtMs = nowMs
    }
    const count = this.#perAddress.get(host) ?? 0
    if (this.#count >= maxHandshakes || count >= maxHandshakesPerAddress) return false
    this.#perAddress.set(host, count + 1)
    this.#count++
    return true
  }
}
