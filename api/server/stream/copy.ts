import type { SpdyStream } from './spdy/connection.ts'

/** To the client, whose stream stays open. Without one the source is discarded. A broken stream cancels the source. */
export async function copyOut(source: ReadableStream<Uint8Array>, to: SpdyStream | undefined): Promise<void> {
  const reader = source.getReader()
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    await to?.write(value)
    if (to?.broken.aborted) return reader.cancel()
  }
}

/** From the client, with its end. Rejects when the target takes no more, or the client has broken off. */
export async function copyIn(source: ReadableStream<Uint8Array>, target: WritableStream<Uint8Array>): Promise<void> {
  const reader = source.getReader()
  const writer = target.getWriter()
  try {
    for (;;) {
      const { done, value } = await reader.read()
      if (done) break
      await writer.write(value)
    }
  } catch (error) {
    // Nobody reads on: what still comes must not hold up the other streams of the connection.
    await Promise.allSettled([reader.cancel(), writer.abort(error)])
    throw error
  }
  // The other side may have closed already: then there is nothing left to end.
  await writer.close().catch(() => {})
}
