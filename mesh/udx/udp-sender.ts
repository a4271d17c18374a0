import { dlopen, FFIType, type Pointer, ptr, read } from 'bun:ffi'

const { ptr: pointer, i32, i64_fast } = FFIType

const libc = dlopen('libc.so.6', {
  sendmsg: { args: [i32, pointer, i32], returns: i64_fast },
  inet_pton: { args: [i32, pointer, pointer], returns: i32 },
  __errno_location: { args: [], returns: pointer },
}).symbols

const udpLevel = 17
const segmentOption = 103

/**
 * Memory whose pointer stays true. Bun 1.5.0: a small typed array moves when its `buffer` is first needed (`subarray`
 * does), and a pointer taken before leads nowhere.
 */
export const pinned = (sizeBytes: number): Buffer => Buffer.from(new ArrayBuffer(sizeBytes))

/** A socket address in memory that does not move; the bytes are kept with it. */
export interface Target {
  pointer: Pointer
  size: number
  bytes: Buffer
  /** The socket to send from, if it is not the sender's own. */
  fd?: number
}

/** An address as an IPv4 socket takes it, or with `isForBoth` an IPv6 socket. */
export function targetOf(host: string, port: number, isForBoth: boolean): Target {
  const bytes = pinned(isForBoth ? 28 : 16)
  const [inet, inet6] = [2, 10]
  bytes.writeUInt16LE(isForBoth ? inet6 : inet)
  bytes.writeUInt16BE(port, 2)
  const text = isForBoth && !host.includes(':') ? `::ffff:${host}` : host
  libc.inet_pton(isForBoth ? inet6 : inet, Buffer.from(`${text}\0`), ptr(bytes, isForBoth ? 8 : 4))
  return { pointer: ptr(bytes), size: bytes.length, bytes }
}

/** Sends one buffer as several datagrams of one size, the last of which may be shorter: one call for all. */
export class UdpSender {
  readonly buffer = pinned(65_536)
  readonly #message = pinned(56)
  readonly #vector = pinned(16)
  readonly #control = pinned(24)
  readonly #messagePointer = ptr(this.#message)
  readonly #bufferPointer = ptr(this.buffer)
  readonly #controlPointer = ptr(this.#control)

  constructor(readonly fd: number) {
    this.#message.writeBigUInt64LE(BigInt(ptr(this.#vector)), 16)
    this.#message.writeBigUInt64LE(1n, 24)
    const controlBytes = 18
    this.#control.writeBigUInt64LE(BigInt(controlBytes))
    this.#control.writeInt32LE(udpLevel, 8)
    this.#control.writeInt32LE(segmentOption, 12)
  }

  /** Sends the buffer's bytes from `start` to `end`. Bytes sent, or a negative errno. */
  send(start: number, end: number, segmentBytes: number, to: Omit<Target, 'bytes'>): number {
    const isSeveral = end - start > segmentBytes
    writePointer(this.#message, to.pointer, 0)
    this.#message.writeUInt32LE(to.size, 8)
    writePointer(this.#vector, this.#bufferPointer + start, 0)
    this.#vector.writeUInt32LE(end - start, 8)
    this.#control.writeUInt16LE(segmentBytes, 16)
    writePointer(this.#message, isSeveral ? this.#controlPointer : 0, 32)
    this.#message.writeUInt32LE(isSeveral ? this.#control.length : 0, 40)
    const size = Number(libc.sendmsg(to.fd ?? this.fd, this.#messagePointer, 0))
    return size >= 0 ? size : -read.i32(libc.__errno_location() as Pointer, 0)
  }
}

/** A pointer of up to 53 bits, in the machine's order, without a BigInt a call. */
function writePointer(target: Buffer, value: number, offset: number): void {
  target.writeUInt32LE(value % 2 ** 32, offset)
  target.writeUInt32LE(Math.floor(value / 2 ** 32), offset + 4)
}
