import type { ByteStream } from '../pod/pod-streams.ts'

interface Connection {
  stream: ByteStream
  /** `performance.now()` */
  madeMs: number
}

const idleMs = 15_000
/** Then another one is made, to a pod that is ready by then. */
const maxAgeMs = 60_000
const maxOfWay = 8

/** Connections that wait for another request: to make one costs more than most requests. */
export class ConnectionPool {
  #waiting = new Map<string, { connection: Connection; timer: ReturnType<typeof setTimeout> }[]>()

  take(way: string): Connection | undefined {
    const found = this.#waiting.get(way)?.pop()
    clearTimeout(found?.timer)
    return found?.connection
  }

  put(way: string, connection: Connection): void {
    const waiting = this.#waiting.get(way) ?? []
    if (waiting.length >= maxOfWay || performance.now() - connection.madeMs > maxAgeMs) {
      close(connection)
      return
    }
    const entry = { connection, timer: setTimeout(() => this.#forget(way, entry), idleMs) }
    entry.timer.unref()
    waiting.push(entry)
    this.#waiting.set(way, waiting)
  }

  stop(): void {
    for (const [way, waiting] of this.#waiting) for (const entry of [...waiting]) this.#forget(way, entry)
  }

  #forget(way: string, entry: { connection: Connection; timer: ReturnType<typeof setTimeout> }): void {
    clearTimeout(entry.timer)
    const left = (this.#waiting.get(way) ?? []).filter((other) => other !== entry)
    if (left.length > 0) this.#waiting.set(way, left)
    else this.#waiting.delete(way)
    close(entry.connection)
  }
}

function close({ stream }: Connection): void {
  void Promise.allSettled([stream.readable.cancel(), stream.writable.abort()])
}
