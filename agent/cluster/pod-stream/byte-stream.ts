import type { ByteStream } from '../../../api/server/pod/pod-streams.ts'
import { send } from '../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel } from '../../../mesh/tunnel/tunnels.ts'
import type { FrameReader } from './frame.ts'

/** The reader's remaining bytes as a stream. Cancelling the stream destroys the tunnel. */
export function readableOf(tunnel: Tunnel, reader: FrameReader): ReadableStream<Uint8Array> {
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const chunk = await reader.chunk()
        if (chunk === undefined) controller.close()
        else controller.enqueue(chunk)
      },
      cancel() {
        tunnel.destroy()
      },
    },
    { highWaterMark: 0 },
  )
}

/** A stream that writes to the tunnel. Closing it ends this direction, and aborting it destroys the tunnel. */
export function writableOf(tunnel: Tunnel): WritableStream<Uint8Array> {
  return new WritableStream<Uint8Array>({
    write: (chunk) => send(tunnel, chunk),
    close() {
      tunnel.end(null)
    },
    abort(reason) {
      tunnel.destroy(reason instanceof Error ? reason : undefined)
    },
  })
}

/** Also calls `listener` for a tunnel that closed earlier, for example while its command was starting. */
export function whenClosed(tunnel: Tunnel, listener: () => void): void {
  if (tunnel.destroying) listener()
  else tunnel.once('close', listener)
}

/** Passes each chunk of the source to `take`, in order. Cancels the source when the tunnel closes. */
export async function drainFor(
  tunnel: Tunnel,
  source: ReadableStream<Uint8Array>,
  take: (chunk: Uint8Array) => Promise<void>,
): Promise<void> {
  const reader = source.getReader()
  // Cancelling fails only if the source has already failed, which the read below reports.
  whenClosed(tunnel, () => void reader.cancel().catch(() => {}))
  for (;;) {
    const { done, value } = await reader.read()
    if (done) break
    await take(value)
  }
}

/** Sends the whole source, then ends this direction. Cancels the source when the tunnel closes. */
export async function copyToTunnel(source: ReadableStream<Uint8Array>, tunnel: Tunnel): Promise<void> {
  await drainFor(tunnel, source, (chunk) => send(tunnel, chunk))
  tunnel.end(null)
}

/**
 * Pipes a connection and a tunnel into each other until both directions have ended. A reset of either resets the other.
 * If the connection only stops reading, its output is still forwarded.
 */
export async function joinToTunnel(bytes: ByteStream, tunnel: Tunnel, reader: FrameReader): Promise<void> {
  const writer = bytes.writable.getWriter()
  // Aborts before the source is cancelled, which would look like a normal end. The abort fails, harmlessly, if the
  // connection has already ended.
  whenClosed(tunnel, () => void writer.abort(new Error('the other side has disconnected')).catch(() => {}))
  const inward = async () => {
    let isTaken = true
    try {
      for (let chunk = await reader.chunk(); chunk !== undefined; chunk = await reader.chunk()) {
        if (!isTaken) continue
        await writer.write(chunk).catch(() => {
          isTaken = false
        })
      }
    } catch (error) {
      // The connection may be gone already. The tunnel's error is the one to report.
      await writer.abort(error).catch(() => {})
      throw error
    }
    // The other side may have closed already: then there is nothing left to end.
    await writer.close().catch(() => {})
  }
  await Promise.all([copyToTunnel(bytes.readable, tunnel), inward()])
}
