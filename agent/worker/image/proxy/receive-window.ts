import { dlopen, FFIType } from 'bun:ffi'
import type { Socket } from 'node:net'

/** Linux's numbers, the same on amd64 and arm64. */
const SOL_SOCKET = 1
const SO_RCVBUF = 8
const SO_RCVBUFFORCE = 33
const IPPROTO_TCP = 6
const TCP_WINDOW_CLAMP = 10
const TCP_INFO = 11
/** The position of `tcpi_min_rtt` in `struct tcp_info`, in words of 32 bits. */
const minRttIndex = 37

const minWindowBytes = 8 * 1024
const maxWindowBytes = 4 << 20
/** The handshake has already offered this much, and a smaller buffer would drop it. */
const minBufferBytes = 64 * 1024
/** Added to the round trip, for jitter and late reads. */
const slackMs = 20

const { i32, u32, ptr } = FFIType
const libc = dlopen('libc.so.6', {
  setsockopt: { args: [i32, i32, i32, ptr, u32], returns: i32 },
  getsockopt: { args: [i32, i32, i32, ptr, ptr], returns: i32 },
}).symbols

/**
 * Sizes a connection's TCP receive window for a rate. Reading slowly is not enough: the kernel grows its buffer to
 * several MB, and the server fills that at the full speed of the line.
 */
export class ReceiveWindow {
  readonly #socket: Socket & { _handle?: { fd?: number } }
  /** The kernel never resumes its own tuning. */
  #isManual = false

  constructor(socket: Socket) {
    this.#socket = socket
  }

  /** @param rate in bytes per second, or infinite */
  fit(rate: number): void {
    const fd = this.#socket._handle?.fd ?? -1
    this.#isManual ||= Number.isFinite(rate)
    if (!this.#isManual || this.#socket.destroyed) return
    const info = new Uint32Array(minRttIndex + 1)
    if (libc.getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, Uint32Array.of(info.byteLength)) !== 0) return
    const windowMs = (1.25 * info[minRttIndex]!) / 1000 + slackMs
    const windowBytes = Math.min(maxWindowBytes, Math.max(minWindowBytes, (rate * windowMs) / 1000))
    const set = (level: number, option: number, bytes: number): boolean =>
      libc.setsockopt(fd, level, option, Int32Array.of(bytes), 4) === 0
    const bufferBytes = Math.max(minBufferBytes, windowBytes)
    // Only the privileged option may exceed net.core.rmem_max.
    if (!set(SOL_SOCKET, SO_RCVBUFFORCE, bufferBytes)) set(SOL_SOCKET, SO_RCVBUF, bufferBytes)
    set(IPPROTO_TCP, TCP_WINDOW_CLAMP, windowBytes)
  }
}

/**
 * Yields everything that the socket has buffered. In Bun 1.5.0 each read returns one chunk and lets a larger one in, so
 * the buffer of a slow reader would grow by many MB.
 */
export async function* readBuffered(socket: Socket): AsyncGenerator<Uint8Array> {
  for await (const first of socket) {
    const chunks: Buffer[] = [first]
    for (let chunk = socket.read(); chunk !== null; chunk = socket.read()) chunks.push(chunk)
    yield Buffer.concat(chunks)
  }
}
