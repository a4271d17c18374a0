import { decodeFrames, encodeFrame, frameEnd, headerBytes } from '../branch/frame.ts'
import type { BranchTransport, Connection } from '../branch/options.ts'
import { within } from '../clock/deadline.ts'
import type { Envelope, Transport } from './message.ts'

const connectMs = 2000
const writeMs = 10_000
/** Further messages to the node are dropped, and Raft repeats what was lost. */
const maxQueued = 256
const maxFrameBytes = 32 * 1024 * 1024

/** Messages over one outgoing connection for each node. Nothing stays queued for a node that is unreachable. */
export class Channel implements Transport {
  readonly #streams: BranchTransport
  readonly #outgoing = new Map<string, Connection>()
  readonly #incoming = new Map<string, Connection>()
  readonly #queues = new Map<string, Envelope[]>()
  #receive: ((envelope: Envelope) => void) | undefined

  constructor(streams: BranchTransport) {
    this.#streams = streams
    streams.listen((connection, node) => void this.#read(this.#incoming, node, connection))
  }

  listen(receive: (envelope: Envelope) => void): void {
    this.#receive = receive
  }

  send(node: string, envelope: Envelope): void {
    const queue = this.#queues.get(node)
    if (queue === undefined) void this.#write(node, [envelope])
    else if (queue.length < maxQueued) queue.push(envelope)
  }

  async #write(node: string, queue: Envelope[]): Promise<void> {
    this.#queues.set(node, queue)
    let connection = this.#outgoing.get(node)
    try {
      if (connection === undefined) {
        connection = await this.#streams.connect(node, connectMs)
        void this.#read(this.#outgoing, node, connection)
      }
      for (let next = queue.shift(); next; next = queue.shift())
        await within(writeMs, connection.write(encodeFrame(next)), () => new Error(`${node} does not read`))
    } catch {
      // The next message connects again.
      connection?.close()
    }
    this.#queues.delete(node)
  }

  async #read(connections: Map<string, Connection>, node: string, connection: Connection): Promise<void> {
    connections.get(node)?.close()
    connections.set(node, connection)
    let chunks: Uint8Array[] = []
    let missingBytes = headerBytes
    while (missingBytes > 0 && missingBytes <= maxFrameBytes) {
      const chunk = await connection.read().catch(() => undefined)
      if (chunk === undefined) break
      chunks.push(chunk)
      missingBytes -= chunk.length
      if (missingBytes > 0) continue
      const bytes = Buffer.concat(chunks)
      const { values, end } = decodeFrames(bytes)
      chunks = [bytes.subarray(end)]
      missingBytes = frameEnd(bytes, end) - bytes.length
      for (const envelope of values) this.#receive?.(envelope as Envelope)
    }
    connection.close()
    if (connections.get(node) === connection) connections.delete(node)
  }
}
