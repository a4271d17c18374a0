import { within } from '../../../../../mesh/clock/deadline.ts'
import type { RateLimit } from '../../../../../mesh/concurrency/rate-limit.ts'
import { send, TunnelReader } from '../../../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import type { Image } from '../image/image.ts'
import { type SpooledPart, type StreamHeader, stalled, stallMs } from './peer-rpc.ts'
import { skipSpooled } from './spool.ts'

export interface Progress {
  sentBytes: number
  totalBytes?: number
}

export interface Transfer {
  image: Image
  header: StreamHeader
  spooled: SpooledPart | undefined
  open(): Promise<Tunnel>
  /** Asked for each chunk. What it throws ends the transfer. */
  limit(): RateLimit | undefined
  /** Updated in place. */
  progress: Progress
  signal: AbortSignal
}

/** Sends one stream. Resolves when the receiver has the snapshot on disk. */
export async function runTransfer(transfer: Transfer): Promise<void> {
  const { image, header, spooled, progress, signal } = transfer
  let stream = image.send(header, signal)
  try {
    if (spooled?.name === header.name && spooled.parent === header.parent) {
      const beyond = await skipSpooled(stream, spooled)
      if (beyond) {
        progress.sentBytes = spooled.sizeBytes
        return await deliver({ ...transfer, header: { ...header, spoolFrom: spooled.sizeBytes } }, [beyond], stream)
      }
      await stream.return(undefined)
      stream = image.send(header, signal)
    }
    await deliver(transfer, stream)
  } finally {
    await stream.return(undefined)
  }
}

async function deliver(
  { header, open, limit, progress, signal }: Transfer,
  ...parts: (Uint8Array[] | AsyncIterable<Uint8Array>)[]
): Promise<void> {
  const tunnel = await open()
  const stored = new TunnelReader(tunnel).chunk()
  stored.catch(() => {
    // Awaited below.
  })
  const close = () => tunnel.destroy()
  signal.addEventListener('abort', close)
  try {
    signal.throwIfAborted()
    await send(tunnel, Buffer.from(`${JSON.stringify(header)}\n`))
    for (const part of parts) {
      for await (const chunk of part) {
        for await (const piece of limit()?.paced(chunk) ?? [chunk]) {
          await within(stallMs, send(tunnel, piece), stalled)
          progress.sentBytes += piece.byteLength
        }
      }
    }
    tunnel.end(null)
    // A spooled stream is applied only now. This allows for 1 MB/s.
    await within(Math.min(stallMs + progress.sentBytes / 1000, 2 ** 31 - 1), stored, stalled)
  } catch (error) {
    // The receiver's reason says more than a failed write.
    if (tunnel.destroying) await stored
    throw error
  } finally {
    signal.removeEventListener('abort', close)
    close()
  }
}
