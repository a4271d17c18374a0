/**
 * The format of calls to the node on this machine, which all releases speak:
 * `POST /v1/NAME` with a JSON body. The response is JSON, or a stream of frames. An error
 * response is `{ "error": MESSAGE }`.
 */
export const pathPrefix = '/v1/'

/** A frame is a length (u32, little endian) and that many bytes. This length marks the end of the stream. */
const endMark = 0
/** This length marks a failure. One more frame follows, with the error message. */
const failureMark = 0xffff_ffff
const maxFrameBytes = 4 * 1024 * 1024

/** Encodes chunks as frames, reading each chunk only when it is needed. An error of the source is sent to the other side. */
export async function* frames(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of chunks) {
      for (let at = 0; at < chunk.byteLength; at += maxFrameBytes) yield frame(chunk.subarray(at, at + maxFrameBytes))
    }
    yield lengthField(endMark)
  } catch (error) {
    yield lengthField(failureMark)
    yield frame(Buffer.from((error as Error).message))
  }
}

/** Decodes frames. Throws the other side's error, and throws if the stream stops before its end mark. */
export async function* unframed(received: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let rest = Buffer.alloc(0)
  let hasFailed = false
  for await (const bytes of received) {
    rest = Buffer.concat([rest, bytes])
    while (rest.byteLength >= 4) {
      const length = rest.readUInt32LE(0)
      if (length === endMark) return
      if (length === failureMark) {
        hasFailed = true
        rest = rest.subarray(4)
        continue
      }
      if (length > maxFrameBytes) throw new Error(`the response is damaged: it has a frame of ${length} bytes`)
      if (rest.byteLength < 4 + length) break
      const content = rest.subarray(4, 4 + length)
      if (hasFailed) throw new Error(content.toString())
      yield content
      rest = rest.subarray(4 + length)
    }
  }
  throw new Error('the node closed the connection before its response was complete')
}

function frame(content: Uint8Array): Uint8Array {
  return Buffer.concat([lengthField(content.byteLength), content])
}

function lengthField(value: number): Uint8Array {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(value)
  return bytes
}
