import type { Operation, Put } from '../backend.ts'
import { blockIndexOf } from '../core-keys.ts'

/** A reference takes 8 bytes, so it is not worth it for less than this. */
const minPayloadBytes = 16
const { compare } = Buffer.prototype

/** A range of bytes in a segment. */
interface SegmentSpan {
  offset: number
  sizeBytes: number
}

/** The payloads in the current segment that a block is expected to repeat. Holds at most one segment's values. */
export class LoggedPayloads {
  readonly #byBlock = new Map<number, SegmentSpan & { value: Uint8Array }>()

  /** Call it after logging a put in full. `end` is the segment offset after its value. */
  add({ value, payload }: Put, end: number): void {
    if (payload === undefined || payload.sizeBytes < minPayloadBytes) return
    const { block, sizeBytes } = payload
    this.#byBlock.set(block, { value, offset: end - sizeBytes, sizeBytes })
  }

  /** Where the segment already has the end of this value. The bytes are compared, so a wrong announcement does no harm. */
  take({ key, value }: Put): SegmentSpan | undefined {
    const block = blockIndexOf(key) ?? -1
    const logged = this.#byBlock.get(block)
    if (logged === undefined) return undefined
    this.#byBlock.delete(block)
    const start = value.byteLength - logged.sizeBytes
    const loggedEnd = logged.value.byteLength
    if (start < 0) return undefined
    return compare.call(value, logged.value, loggedEnd - logged.sizeBytes, loggedEnd, start) === 0 ? logged : undefined
  }
}

/**
 * Whether a batch deletes old values while it announces new payloads. Few payloads are waiting for their blocks at that moment, so it
 * is the cheapest place to end a segment: a block cannot refer to an earlier segment.
 */
export function replacesPayloads(operations: Operation[]): boolean {
  return (
    operations.some(({ kind }) => kind === 'deleteRange') &&
    operations.some((operation) => operation.kind === 'put' && operation.payload !== undefined)
  )
}
