import { MessageCompressor, MessageDecompressor } from '../../mesh/compression/message-compressor.ts'
import { Semaphore } from '../../mesh/concurrency/semaphore.ts'
import { send, TunnelReader } from '../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel } from '../../mesh/tunnel/tunnels.ts'
import { parseExactJson } from '../object/long-number.ts'

/** More than the largest object. A longer message ends the stream. */
const maxMessageBytes = 4 * 1024 * 1024
const headerBytes = 4
const chunkBytes = 32 * 1024
const decoder = new TextDecoder()

/** JSON messages over a tunnel. Each is compressed, and preceded by its length as a big-endian 32-bit number. */
export class MessageStream<Incoming, Outgoing> {
  readonly #reader: TunnelReader
  readonly #compressor = new MessageCompressor()
  readonly #decompressor = new MessageDecompressor(maxMessageBytes)
  readonly #writing = new Semaphore(1)
  #unread: Buffer = Buffer.alloc(0)

  /** @param isSecret such messages are not compressed, because their size would say something about their content */
  constructor(
    private readonly tunnel: Tunnel,
    private readonly isSecret: (message: Outgoing) => boolean = () => false,
  ) {
    this.#reader = new TunnelReader(tunnel)
  }

  /** Waits while the other end does not read. Rejects if the tunnel is closed. */
  write(messages: Outgoing[]): Promise<void> {
    return this.#writing.run(async () => {
      const pieces: Buffer[] = []
      let sizeBytes = 0
      for (const message of messages) {
        const packed = this.#compressor.pack(Buffer.from(JSON.stringify(message)), !this.isSecret(message))
        const header = Buffer.alloc(headerBytes)
        header.writeUInt32BE(packed.length)
        pieces.push(header, packed)
        sizeBytes += packed.length
        if (sizeBytes < chunkBytes) continue
        await send(this.tunnel, Buffer.concat(pieces.splice(0)))
        sizeBytes = 0
      }
      if (pieces.length > 0) await send(this.tunnel, Buffer.concat(pieces))
    })
  }

  /** One read at a time. Rejects at the end of the stream, and for a malformed message. */
  async read(): Promise<Incoming> {
    const length = (await this.#take(headerBytes)).readUInt32BE()
    if (length > maxMessageBytes) throw new Error(`a message has ${length} bytes, and the limit is ${maxMessageBytes}`)
    const packed = await this.#take(length)
    try {
      return parseExactJson(decoder.decode(this.#decompressor.unpack(packed))) as Incoming
    } catch {
      // The parser's error quotes the text, which may be a Secret.
      throw new Error('a message is malformed')
    }
  }

  async #take(length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length)
    for (let filled = 0; filled < length;) {
      const chunk = this.#unread.length > 0 ? this.#unread : await this.#reader.chunk()
      if (chunk === undefined) throw new Error('the other end closed the stream')
      const copied = chunk.copy(bytes, filled)
      this.#unread = chunk.subarray(copied)
      filled += copied
    }
    return bytes
  }
}
