/** The messages of one connection, in the order in which they first appear. */
import type { Geometry, Range } from './geometry.ts'

export type Change = { type: 'write'; offset: number; bytes: Uint8Array } | ({ type: 'discard' } & Range)

/** An image, and the image that it was last mirrored with. */
export interface Pairing {
  imageId: string
  peerId: string
}

export type Hello = { type: 'hello'; volumeId: string; geometry: Geometry; epoch: number } & Pairing

export interface Inspection {
  /** `unknown`: the region has no stored hash. */
  state: 'intact' | 'unknown' | 'damaged'
  /** One hash for each block. Empty if the region is unreadable. */
  bytes: Uint8Array
}

export type Message =
  | Hello
  /** `bytes` has the write intents from the standby's time as a primary. */
  | { type: 'welcome'; imageId: string; isPaired: boolean; bytes: Uint8Array }
  /** Changes follow from here on. `isAhead`: the primary may have confirmed writes that the standby lacks. */
  | { type: 'begin'; isAhead: boolean }
  /** Several may be under way, and the responses come in the same order. `percent` is the resync's progress. */
  | ({ type: 'compare'; percent: number } & Range)
  /** One hash for each block of the compared range. Only a hole lies between the range and `nextData`. */
  | { type: 'hashes'; bytes: Uint8Array; nextData: number }
  | Change
  /** Asks the standby to make all earlier changes durable. The response repeats the position. */
  | { type: 'flush'; position: number }
  | { type: 'flushed'; position: number }
  /** Ends the resync. The standby responds when it is durable and consistent. */
  | { type: 'finish' }
  | { type: 'finished' }
  /** The primary has durably stopped being alone. The standby responds when it can be promoted. */
  | { type: 'rejoin' }
  | { type: 'rejoined' }
  /** The primary has a later epoch or a larger size than in its `hello`. */
  | { type: 'update'; epoch: number; sizeBytes: number }
  /** From the standby: its image is durably marked as outdated, and it ignores the rest of this connection. */
  | { type: 'leave' }
  /** From the standby: asks for `Primary.settle`. */
  | { type: 'settle' }
  | { type: 'settled' }
  | { type: 'inspect'; region: number }
  | ({ type: 'inspected' } & Inspection)
  | { type: 'fetch'; region: number }
  | { type: 'fetched'; bytes: Uint8Array }
  | { type: 'store-hash'; region: number; bytes: Uint8Array }

export type MessageOf<Type extends Message['type']> = Extract<Message, { type: Type }>

export const rangeOf = (change: Change): Range =>
  change.type === 'write' ? { offset: change.offset, length: change.bytes.length } : change
