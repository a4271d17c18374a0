import type { Tunnels } from '../../../../../../mesh/tunnel/tunnels.ts'
import { linesOf } from '../../../../../framework/admin-socket/client.ts'
import { PeerCall } from '../../../../../framework/peer-rpc.ts'
import type { Progress } from '../model/backup.ts'

/** The backup and the restore that a node is running. */
export const progressCall = new PeerCall<object, Progress[]>('volume-backup-progress', 15_000)

/** A long job on another node, ordered by a full peer. Its items double as heartbeats, and it ends when its caller has gone. */
export class JobCall<Request, Item> {
  readonly #call: PeerCall<Request>

  constructor(purpose: string) {
    this.#call = new PeerCall(purpose, 5 * 60_000)
  }

  serve(tunnels: Tunnels, run: (request: Request, gone: AbortSignal, peer: string) => AsyncIterable<Item>): void {
    this.#call.serveBytes(tunnels, async function* (request, peer) {
      const gone = new AbortController()
      try {
        for await (const item of run(request, gone.signal, peer)) yield Buffer.from(`${JSON.stringify(item)}\n`)
      } finally {
        gone.abort(new Error('the node that ordered this job has gone'))
      }
    })
  }

  async *ask(tunnels: Tunnels, peer: string, request: Request, signal: AbortSignal): AsyncGenerator<Item> {
    for await (const line of linesOf(boundedLines(this.#call.askBytes(tunnels, peer, request)))) {
      signal.throwIfAborted()
      yield JSON.parse(line)
    }
  }
}

const maxLineBytes = 1024 * 1024

async function* boundedLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let lineBytes = 0
  for await (const chunk of chunks) {
    lineBytes = chunk.includes(10) ? 0 : lineBytes + chunk.byteLength
    if (lineBytes > maxLineBytes) throw new Error(`the other node sent a line longer than ${maxLineBytes} bytes`)
    yield chunk
  }
}
