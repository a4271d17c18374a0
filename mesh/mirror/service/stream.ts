/** A connected, non-blocking socket. */
import { writevSync } from 'node:fs'
import { constants } from 'node:os'
import { free, transferBuffers } from './buffers.ts'
import { closeWatched, defer, readable, watch, writable } from './event-loop.ts'
import { errno, lastError, libc } from './libc.ts'

/** All streams read into this buffer, so that an idle one needs none. */
const shared = Buffer.allocUnsafeSlow(64 << 10)
const maxBuffersPerCall = 256

export class Stream {
  /** Called once if the other side or an error ends the stream, or if a receiver throws. */
  onEnd: (reason: Error) => void = () => {}
  readonly #fd: number
  #expected: { length: number; receive: (bytes: Buffer) => void } | undefined
  /** Collects expected bytes that did not arrive together. */
  #partial: Buffer | undefined
  #partialLength = 0
  #output: Uint8Array[] = []
  /** Of the first buffer of the output. */
  #sentBytes = 0
  #isBlocked = false
  #isClosed = false

  constructor(fd: number) {
    this.#fd = fd
    watch(fd, readable, this.#onReady)
  }

  /** True while the socket has no room for the output. */
  get isBlocked(): boolean {
    return this.#isBlocked
  }

  /** The bytes are valid only during the call of `receive`, which must call `expect` again or close the stream. */
  expect(length: number, receive: (bytes: Buffer) => void): void {
    this.#expected = { length, receive }
  }

  /** Takes ownership of the buffers. */
  write(...buffers: Uint8Array[]): void {
    if (this.#isClosed) return
    if (this.#output.length === 0) defer(() => this.flush())
    this.#output.push(...buffers)
  }

  /** Passes as much of the output to the socket as fits. Never calls `onEnd` before it returns. */
  flush(): void {
    try {
      while (this.#output.length > 0 && this.#send());
    } catch (error) {
      if ((error as { code?: string }).code !== 'EAGAIN') defer(() => this.#end(error as Error))
    }
    const isBlocked = this.#output.length > 0
    if (this.#isClosed || isBlocked === this.#isBlocked) return
    this.#isBlocked = isBlocked
    watch(this.#fd, isBlocked ? readable | writable : readable, this.#onReady)
  }

  /** Drops the output that does not fit into the socket. */
  close(): void {
    this.onEnd = () => {}
    this.flush()
    this.#end(new Error('closed'))
  }

  /** Returns false if the socket is full. */
  #send(): boolean {
    const buffers = this.#output.slice(0, maxBuffersPerCall)
    if (this.#sentBytes > 0) buffers[0] = buffers[0]!.subarray(this.#sentBytes)
    this.#sentBytes += writevSync(this.#fd, buffers)
    let count = 0
    for (; count < buffers.length && this.#sentBytes >= this.#output[count]!.length; count++) {
      this.#sentBytes -= this.#output[count]!.length
      free(this.#output[count]!)
    }
    this.#output.splice(0, count)
    return count === buffers.length
  }

  readonly #onReady = (events: number): void => {
    try {
      if (events !== writable) this.#read()
    } catch (error) {
      this.#end(error as Error)
    }
    if (events & writable) this.flush()
  }

  #read(): void {
    const into = this.#partial?.subarray(this.#partialLength) ?? shared
    const count = libc.read(this.#fd, into, into.length)
    if (count === 0) throw new Error('the other side closed the connection')
    if (count < 0) {
      if (errno() === constants.errno.EAGAIN) return
      throw lastError('the connection failed')
    }
    if (this.#partial) this.#collect(this.#partial, count)
    else this.#split(count)
  }

  #collect(partial: Buffer, count: number): void {
    this.#partialLength += count
    if (this.#partialLength < partial.length) return
    this.#partial = undefined
    this.#expected!.receive(partial)
    transferBuffers.release(partial)
  }

  #split(end: number): void {
    for (let start = 0; start < end && !this.#isClosed;) {
      const { length, receive } = this.#expected!
      if (start + length > end) {
        this.#partial = length > shared.length ? transferBuffers.take(length) : Buffer.allocUnsafeSlow(length)
        this.#partialLength = shared.copy(this.#partial, 0, start, end)
      } else receive(shared.subarray(start, start + length))
      start += length
    }
  }

  #end(reason: Error): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#output = []
    closeWatched(this.#fd)
    this.onEnd(reason)
  }
}
