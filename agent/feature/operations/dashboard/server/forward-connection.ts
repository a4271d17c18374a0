import type { Socket } from 'node:net'
import type { ByteStream } from '../../../../../api/server/pod/pod-streams.ts'
import { joinWithPod } from '../../../../../api/server/stream/join.ts'
import { maxHeadBytes } from '../../../../../api/server/tls/request-head.ts'
import { authorizeForward, type Gate, plainResponse } from './forward-gate.ts'

const headTimeoutMs = 30_000

/** Proxies one browser request to the pod and the response back, with backpressure. */
export async function proxyConnection(socket: Socket, gate: Gate, connect: () => Promise<ByteStream>): Promise<void> {
  const left = new AbortController()
  socket.on('close', () => left.abort(new Error('the browser disconnected')))
  const chunks: AsyncIterator<Buffer> = socket[Symbol.asyncIterator]()
  const late = setTimeout(() => socket.destroy(), headTimeoutMs)
  const { text, rest } = await readHead(chunks).finally(() => clearTimeout(late))
  const answer = (whole: string) => void socket.end(whole, () => socket.destroy())
  const verdict = authorizeForward(text, gate)
  if ('answer' in verdict) return answer(verdict.answer)
  let isAnswered = false
  const write = (bytes: Uint8Array) => {
    isAnswered = true
    return new Promise<void>((resolve) => socket.write(bytes, () => resolve()))
  }
  const readable = requestBytes(verdict, rest, chunks, () => socket.destroy())
  try {
    await joinWithPod({ readable, broken: left.signal, write, end: () => socket.end() }, await connect())
  } catch (error) {
    if (isAnswered) throw error
    answer(plainResponse('502 Bad Gateway', `The pod does not respond on this port: ${(error as Error).message}\n`))
  }
}

async function readHead(chunks: AsyncIterator<Buffer>): Promise<{ text: string; rest: Buffer }> {
  for (let bytes = Buffer.alloc(0); bytes.length < maxHeadBytes;) {
    const { done, value } = await chunks.next()
    if (done) break
    bytes = Buffer.concat([bytes, value])
    const end = bytes.indexOf('\r\n\r\n')
    if (end >= 0) return { text: bytes.toString('latin1', 0, end), rest: bytes.subarray(end + 4) }
  }
  throw new Error('no request headers were received')
}

/**
 * The request's head and body. If the pod keeps the connection open although asked not to, a second request could
 * follow without authorization. The connection is cut then, and the browser retries on a new one.
 */
function requestBytes(
  { head, bodyBytes }: { head: string; bodyBytes: number },
  first: Buffer,
  chunks: AsyncIterator<Buffer>,
  cut: () => void,
): ReadableStream<Uint8Array> {
  let leftBytes = bodyBytes
  const pass = (controller: ReadableStreamDefaultController<Uint8Array>, bytes: Buffer) => {
    leftBytes -= bytes.length
    if (leftBytes >= 0) return controller.enqueue(bytes)
    cut()
    controller.close()
  }
  return new ReadableStream({
    start(controller) {
      controller.enqueue(Buffer.from(head, 'latin1'))
      if (first.length > 0) pass(controller, first)
    },
    async pull(controller) {
      const { done, value } = await chunks.next()
      if (done) controller.close()
      else pass(controller, value)
    },
  })
}
