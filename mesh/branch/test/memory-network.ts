import { Signal } from '../../concurrency/signal.ts'
import type { BranchTransport, Connection } from '../options.ts'
import { sleep } from './sleep.ts'

interface Process {
  key: string
  accept?(connection: Connection, peer: string): void
}

/** One direction of a connection. Undefined stands for its end. */
interface Pipe {
  sent: (Uint8Array | undefined)[]
  arrived: (Uint8Array | undefined)[]
  changed: Signal
  isReaderGone: boolean
}

/** A local network. As on real links, bytes wait during a split, and nobody is told of a split or a crash. */
export class MemoryNetwork {
  reaches: (from: string, to: string) => boolean = () => true
  maxDelayMs = 3
  readonly #random: () => number
  readonly #processes = new Map<string, Process>()

  constructor(random: () => number = Math.random) {
    this.#random = random
  }

  /** For one process. An earlier process with this key has crashed. */
  join(key: string): BranchTransport {
    const self: Process = { key }
    this.#processes.set(key, self)
    return {
      listen(accept) {
        self.accept = accept
      },
      connect: async (peer, timeoutMs) => {
        const other = this.#processes.get(peer)
        if (!other?.accept || !this.#carries(self, other) || !this.#carries(other, self)) {
          await sleep(timeoutMs)
          throw new Error(`there is no link to ${peer}`)
        }
        const [there, back] = [newPipe(), newPipe()]
        other.accept(this.#connection(other, self, back, there), key)
        return this.#connection(self, other, there, back)
      },
    }
  }

  crash(key: string): void {
    this.#processes.delete(key)
  }

  #carries(from: Process, to: Process): boolean {
    return [from, to].every((each) => this.#processes.get(each.key) === each) && this.reaches(from.key, to.key)
  }

  #connection(from: Process, to: Process, outgoing: Pipe, incoming: Pipe): Connection {
    const deliver = (): void => {
      if (this.#carries(from, to)) {
        outgoing.arrived.push(...outgoing.sent.splice(0))
        outgoing.changed.notify()
      } else if (!outgoing.isReaderGone) setTimeout(deliver, 300)
    }
    const send = (bytes?: Uint8Array): void => {
      if (outgoing.sent.push(bytes) === 1) setTimeout(deliver, Math.ceil(this.#random() * this.maxDelayMs))
    }
    return {
      write: async (bytes) => send(bytes),
      async read() {
        while (incoming.arrived.length === 0 && !incoming.isReaderGone) await incoming.changed.next()
        return incoming.arrived.shift()
      },
      close() {
        incoming.isReaderGone = true
        incoming.changed.notify()
        send()
      },
    }
  }
}

function newPipe(): Pipe {
  return { sent: [], arrived: [], changed: new Signal(), isReaderGone: false }
}
