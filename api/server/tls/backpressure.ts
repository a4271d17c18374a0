import type { Pausable } from '../stream/byte-pipe.ts'

const nameHeader = 'x-skein-connection'
const switching = Buffer.from('HTTP/1.1 101')
const line = new RegExp(`\r\n${nameHeader}: ([0-9a-f-]{36})(?=\r\n)`, 'i')

/** A client that may be held back before it is known by which connection it comes. */
interface Expected extends Pausable {
  known(source: Pausable): void
}

/**
 * The clients of WebSockets: Bun's WebSockets cannot be paused (bun 1.4.5), but the connections that they come over can.
 * The server behind the TLS front names the client in its answer, and the front, which knows the connection, takes the
 * name out of it.
 */
export class InputBackpressure {
  readonly #expected = new Map<string, Expected>()

  /** A client whose 101 is to have these headers too. `forget`: it gets another answer. */
  expect(): { headers: [string, string][]; client: Pausable; forget(): void } {
    const name = crypto.randomUUID()
    const client = lateSource()
    this.#expected.set(name, client)
    return { headers: [[nameHeader, name]], client, forget: () => this.#expected.delete(name) }
  }

  /** What a server has answered, on its way to the client behind this source. */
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

/** Goes on when all who paused it have resumed it. */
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
