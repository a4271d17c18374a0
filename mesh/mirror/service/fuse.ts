/** Serves a FUSE file system whose root is one regular file. The offsets are those of linux/fuse.h, protocol 7.31. */
import { constants as fileConstants, openSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import { maxTransferBytes, pageBytes, transferBuffers } from './buffers.ts'
import { closeWatched, readable, unwatch, watch } from './event-loop.ts'
import { cString, errno, lastError, libc, nonBlocking } from './libc.ts'

export interface BlockDevice {
  readonly sizeBytes: number
  readonly canDiscard: boolean
  read(offset: number, into: Uint8Array): Promise<void>
  write(offset: number, bytes: Uint8Array): Promise<void>
  discard(offset: number, length: number): Promise<void>
  flush(): Promise<void>
  /** A program has set the file's times, and waits for this. */
  touch?(): Promise<void>
}

/** What another process needs to continue. `requests` have been read but not answered, and are in base64. */
export interface FuseState {
  fd: number
  path: string
  requests: string[]
}

const { EAGAIN, EINTR, EIO, ENOENT, ENOSPC, ENOSYS, EOPNOTSUPP } = constants.errno
const opcodes = {
  getAttributes: 3,
  setAttributes: 4,
  open: 14,
  read: 15,
  write: 16,
  statfs: 17,
  release: 18,
  fsync: 20,
  init: 26,
  fallocate: 43,
} as const
/** FORGET, INTERRUPT and BATCH_FORGET. */
const unanswered = [2, 36, 42]
const initFlags = { asyncRead: 1, bigWrites: 1 << 5, asyncDirectIo: 1 << 15, maxPages: 1 << 22 }
const openDirectIo = 1
const punchHoleAndKeepSize = 3
const [inHeaderBytes, writeHeaderBytes, outHeaderBytes] = [40, 80, 16]
const [noSuidNoDevNoExec, unmountLazily, noFollow] = [14, 2, 8]

/** The kernel sends no more asynchronous reads and writes than this at once. */
const maxBackground = 8
/** Further requests wait in the kernel. */
const maxRunning = 16
/** Shorter requests are copied, so that they do not occupy a whole buffer while they wait. */
const copyBelowBytes = 64 << 10

const shortReply = Buffer.alloc(256)

const readUint64 = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32

/** Replaces any mount that a dead process has left. Never looks at the mounted file, because that could block. */
export function mountFuse(path: string): FuseState {
  while (libc.umount2(cString(path), unmountLazily | noFollow) === 0);
  writeFileSync(path, '', { mode: 0o600, flag: 'a' })
  const fd = openSync('/dev/fuse', fileConstants.O_RDWR | nonBlocking)
  // Without allow_other, the kernel refuses root's processes that run with another group.
  const options = `fd=${fd},rootmode=100000,user_id=0,group_id=0,allow_other,default_permissions,max_read=${maxTransferBytes}`
  if (libc.mount(cString('skein-mirror'), cString(path), cString('fuse'), noSuidNoDevNoExec, cString(options)) === 0)
    return { fd, path, requests: [] }
  const error = lastError(`cannot mount FUSE at ${path}`)
  libc.close(fd)
  throw error
}

/** All further requests fail. While a loop device uses the mount, it stays, because `detachDevice` finds the device by it. */
export function closeFuse({ fd, path }: Pick<FuseState, 'fd' | 'path'>): void {
  closeWatched(fd)
  libc.umount2(cString(path), noFollow)
}

export class FuseServer {
  readonly #fd: number
  readonly #path: string
  readonly #device: BlockDevice
  readonly #running = new Set<Buffer>()
  /** `paused` reads no requests. `detached` also answers none. */
  #state: 'serving' | 'paused' | 'detached' = 'serving'
  #isWatched = false
  #drained: PromiseWithResolvers<void> | undefined

  constructor({ fd, path, requests }: FuseState, device: BlockDevice) {
    this.#fd = fd
    this.#path = path
    this.#device = device
    for (const request of requests) this.#handle(Buffer.from(request, 'base64'))
    this.#updateWatch()
  }

  /** Leaves new requests in the kernel. Resolves when the others have been answered. */
  pause(): Promise<void> {
    if (this.#state === 'serving') this.#state = 'paused'
    this.#updateWatch()
    if (this.#running.size === 0) return Promise.resolve()
    this.#drained ??= Promise.withResolvers()
    return this.#drained.promise
  }

  /** The successor repeats the unanswered requests, which is harmless for all of them. */
  detach(): FuseState {
    this.#state = 'detached'
    this.#updateWatch()
    return { fd: this.#fd, path: this.#path, requests: [...this.#running].map((each) => each.toString('base64')) }
  }

  close(): void {
    if (this.#state === 'detached') return
    for (const request of this.#running) this.#reply(request, EIO)
    this.#state = 'detached'
    this.#isWatched = false
    closeFuse({ fd: this.#fd, path: this.#path })
  }

  #updateWatch(): void {
    const isWanted = this.#state === 'serving' && this.#running.size < maxRunning
    if (isWanted === this.#isWatched) return
    this.#isWatched = isWanted
    if (isWanted) watch(this.#fd, readable, this.#receive)
    else unwatch(this.#fd)
  }

  readonly #receive = (): void => {
    const buffer = transferBuffers.take(maxTransferBytes + pageBytes, writeHeaderBytes)
    const length = libc.read(this.#fd, buffer, buffer.length)
    // Any other error means that somebody has unmounted the file.
    if (length < 0 && ![EAGAIN, EINTR, ENOENT].includes(errno())) void this.pause()
    if (length >= copyBelowBytes) this.#handle(buffer.subarray(0, length))
    else {
      if (length > 0) this.#handle(Buffer.from(buffer.subarray(0, length)))
      transferBuffers.release(buffer)
    }
  }

  #handle(request: Buffer): void {
    const opcode = request.readUInt32LE(4)
    if (opcode === opcodes.write) this.#run(request, this.#write(request))
    else if (opcode === opcodes.fsync) this.#run(request, this.#flush(request))
    else if (opcode === opcodes.read) this.#run(request, this.#read(request))
    else if (opcode === opcodes.fallocate) this.#run(request, this.#discard(request))
    else if (opcode === opcodes.setAttributes) this.#run(request, this.#touch(request))
    else if (opcode === opcodes.init) this.#reply(request, 0, 64, (body) => describeServer(body, request))
    else if (opcode === opcodes.getAttributes) this.#reply(request, 0, 104, (body) => describeFile(body, this.#device))
    // The loop device takes its discard granularity from the block size.
    else if (opcode === opcodes.statfs) this.#reply(request, 0, 80, (body) => body.writeUInt32LE(4096, 40))
    else if (opcode === opcodes.open) this.#reply(request, 0, 16, (body) => body.writeUInt32LE(openDirectIo, 8))
    else if (opcode === opcodes.release) this.#reply(request, 0)
    else if (!unanswered.includes(opcode)) this.#reply(request, ENOSYS)
  }

  #run(request: Buffer, task: Promise<void>): void {
    this.#running.add(request)
    this.#updateWatch()
    const end = (): void => {
      this.#running.delete(request)
      transferBuffers.release(request)
      this.#updateWatch()
      if (this.#running.size > 0) return
      this.#drained?.resolve()
      this.#drained = undefined
    }
    task.then(end, () => {
      this.#reply(request, EIO)
      end()
    })
  }

  async #read(request: Buffer): Promise<void> {
    const offset = readUint64(request, inHeaderBytes + 8)
    const length = Math.max(0, Math.min(request.readUInt32LE(inHeaderBytes + 16), this.#device.sizeBytes - offset))
    const reply =
      length < copyBelowBytes
        ? Buffer.allocUnsafe(outHeaderBytes + length)
        : transferBuffers.take(outHeaderBytes + length, outHeaderBytes)
    if (length > 0) await this.#device.read(offset, reply.subarray(outHeaderBytes, outHeaderBytes + length))
    this.#send(request, 0, reply, length)
    transferBuffers.release(reply)
  }

  async #write(request: Buffer): Promise<void> {
    const offset = readUint64(request, inHeaderBytes + 8)
    const bytes = request.subarray(writeHeaderBytes)
    if (offset + bytes.length > this.#device.sizeBytes) return this.#reply(request, ENOSPC)
    await this.#device.write(offset, bytes)
    this.#reply(request, 0, 8, (body) => body.writeUInt32LE(bytes.length, 0))
  }

  async #flush(request: Buffer): Promise<void> {
    await this.#device.flush()
    this.#reply(request, 0)
  }

  async #touch(request: Buffer): Promise<void> {
    if (!this.#device.touch) return this.#reply(request, ENOSYS)
    await this.#device.touch()
    this.#reply(request, 0, 104, (body) => describeFile(body, this.#device))
  }

  async #discard(request: Buffer): Promise<void> {
    if (!this.#device.canDiscard || request.readUInt32LE(inHeaderBytes + 24) !== punchHoleAndKeepSize)
      return this.#reply(request, EOPNOTSUPP)
    await this.#device.discard(readUint64(request, inHeaderBytes + 8), readUint64(request, inHeaderBytes + 16))
    this.#reply(request, 0)
  }

  #reply(request: Buffer, error: number, bodyBytes = 0, fill?: (body: Buffer) => void): void {
    fill?.(shortReply.subarray(outHeaderBytes, outHeaderBytes + bodyBytes).fill(0))
    this.#send(request, error, shortReply, bodyBytes)
  }

  /** The call fails only if the kernel no longer waits for the reply. */
  #send(request: Buffer, error: number, reply: Buffer, bodyBytes: number): void {
    if (this.#state === 'detached') return
    reply.writeUInt32LE(outHeaderBytes + bodyBytes, 0)
    reply.writeInt32LE(-error, 4)
    request.copy(reply, 8, 8, 16)
    libc.write(this.#fd, reply, outHeaderBytes + bodyBytes)
  }
}

/** Fills a `fuse_init_out`. */
function describeServer(body: Buffer, request: Buffer): void {
  const wanted = Object.values(initFlags).reduce((all, flag) => all | flag)
  body.writeUInt32LE(7, 0)
  body.writeUInt32LE(31, 4)
  body.writeUInt32LE(wanted & request.readUInt32LE(inHeaderBytes + 12), 12)
  body.writeUInt16LE(maxBackground, 16)
  body.writeUInt16LE(maxBackground, 18)
  body.writeUInt32LE(maxTransferBytes, 20)
  body.writeUInt16LE(maxTransferBytes / 4096, 28)
}

/** Fills a `fuse_attr_out`. The kernel may cache it without a time limit. */
function describeFile(body: Buffer, { sizeBytes }: BlockDevice): void {
  body.writeUInt32LE(2 ** 31, 0)
  body.writeUInt32LE(1, 16)
  body.writeBigUInt64LE(BigInt(sizeBytes), 24)
  body.writeUInt32LE(0o100600, 76)
  body.writeUInt32LE(1, 80)
}
