/** Everything that the core needs from its shell. The core itself has no clock, randomness, disk or socket. */
import type { MirrorError } from './error.ts'
import type { Range } from './geometry.ts'
import type { Message } from './message.ts'

/** A file with a volatile cache. Calls may overlap, but the core never runs two `sync` calls on one file at once. */
export interface DiskFile {
  /** Fills `into`. Holes read as zeros. */
  read(offset: number, into: Uint8Array): Promise<void>
  /** Rejects with the code `ENOSPC` if the disk is full. A rejected write may have changed a part of its range. */
  write(offset: number, data: Uint8Array): Promise<void>
  /** Makes all completed changes durable, like `fdatasync`. */
  sync(): Promise<void>
  /** Forgets cached content that is not waiting to be written, so that reads show what the disk has. By default all. */
  dropCache(range?: Range): Promise<void>
}

export interface ImageFile extends DiskFile {
  /** Makes the range read as zeros, and returns its space. Fails like `write`. */
  discard(offset: number, length: number): Promise<void>
  /** The first offset at or after `offset` that is not in a hole, or Infinity. */
  nextData(offset: number): Promise<number>
  /** The file's current length, which may exceed the volume's size. */
  size(): Promise<number>
}

export interface Files {
  image: ImageFile
  /** Must be allocated in full, so that a full disk cannot fail its writes. Growth appends to it. */
  metadata: DiskFile
}

/** An authenticated connection that delivers messages in order, until it breaks. */
export interface Link {
  /** Must copy or encrypt the message's bytes before it returns, and must not call back into the core. */
  send(message: Message): void
  /** Called exactly once, also if the shell ended the connection. */
  close(reason: MirrorError): void
}

/** The core's end of a link. */
export interface Receiver {
  /** The core keeps the message's bytes, so the shell must not reuse them. */
  receive(message: Message): void
  close(reason: MirrorError): void
}
