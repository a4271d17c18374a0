import type { ByteStream } from '../pod/pod-streams.ts'

interface Connection {
  stream: ByteStream
  /** `performance.now()` */
  madeMs: number
}

const idleMs = 15_000
/** Older connections are not reused, so that requests move to pods that are ready now. */
const maxAgeMs = 60_000
const maxPerTarget = 8

/** Idle keep-alive connections. Opening a connection costs more than most requests. */
export class ConnectionPool {
  #waiting = new Map<string, { connection: Connection; timer: ReturnType<typeof setTimeout> }[]>()

  take(target: string): Connection | undefined {
    const found = this.#waiting.get(target)?.pop()
    clearTimeout(found?.timer)
    return found?.connection
  }

  put(target: string, connection: Connection): void {
    const waiting = this.#waiting.get(target) ?? []
    if (waiting.length >= maxPerTarget || performance.now() - connection.madeMs > maxAgeMs) {
      close(connection)
      return
    }
    const entry = { connection, timer: setTimeout(() => this.#forget(target, entry), idleMs) }
    entry.timer.unref()
    waiting.push(entry)
    this.#waiting.set(target, waiting)
  }

  stop(): void {
    for (const [target, waiting] of this.#waiting) for (const entry of [...waiting]) this.#forget(target, entry)
  }

  #forget(target: string, entry: { connection: Connection; timer: ReturnType<typeof setTimeout> }): void {
    clearTimeout(entry.timer)
    const left = (this.#waiting.get(target) ?? []).filter((other) => other !== entry)
    if (left.length > 0) this.#waiting.set(target, left)
    else this.#waiting.delete(target)
    close(entry.connection)
  }
}

function close({ stream }: Connection): void {
  void Promise.allSettled([stream.readable.cancel(), stream.writable.abort()])
}
