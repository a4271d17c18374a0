import type { Pausable } from '../stream/byte-pipe.ts'

const nameHeader = 'x-skein-connection'
const switching = Buffer.from('HTTP/1.1 101')
const line = new RegExp(`\r\n${nameHeader}: ([0-9a-f-]{36})(?=\r\n)`, 'i')

/** A client that can be paused before its connection is known. */
interface Expected extends Pausable {
  known(source: Pausable): void
}

/**
 * Backpressure for WebSocket clients. A paused WebSocket does not notice that its connection has closed (Bun 1.5.0), so
 * the client's TCP connection is paused instead. The HTTP server adds an id to its 101 response, and the TLS terminator
 * removes that id and links it to the connection.
 */
export class InputBackpressure {
  readonly #expected = new Map<string, Expected>()

  /** Registers a client. Add `headers` to its 101 response, or call `forget` if it gets another response. */
  expect(): { headers: [string, string][]; client: Pausable; forget(): void } {
    const name = crypto.randomUUID()
    const client = lateSource()
    this.#expected.set(name, client)
    return { headers: [[nameHeader, name]], client, forget: () => this.#expected.delete(name) }
  }

  /** Filters a server's response on its way to the client of `source`. */
  passed(answer: Buffer, source: Pausable): Buffer {
    if (this.#expected.size === 0 || !answer.subarray(0, switching.length).equals(switching)) return answer
    const end = answer.indexOf('\r\n\r\n')
    const head = answer.toString('latin1', 0, end + 2)
    const [whole, name = ''] = line.exec(head) ?? []
    const client = this.#expected.get(name)
    if (!whole || !client) return answer
    this.#expected.delete(name)
    client.known(source)
    return Buffer.concat([Buffer.from(head.replace(whole, ''), 'latin1'), answer.subarray(end + 2)])
  }
}

function lateSource(): Expected {
  let source: Pausable | undefined
  let isPaused = false
  return {
    known(own) {
      source = own
      if (isPaused) own.pause()
    },
    pause() {
      isPaused = true
      source?.pause()
    },
    resume() {
      isPaused = false
      source?.resume()
    },
  }
}

/** Resumes its source only when everyone who paused it has resumed. */
export class SharedPause implements Pausable {
  readonly #source: Pausable
  #holds = 0

  constructor(source: Pausable) {
    this.#source = source
  }

  pause(): void {
    if (this.#holds++ === 0) this.#source.pause()
  }

  resume(): void {
    if (--this.#holds === 0) this.#source.resume()
  }
}
