/** Frames on the wire. The format is frozen, because a node that was off for several releases fetches its upgrade over a link. */

import { decodeCompactFrame, encodeCompactFrame, isCompact } from './compact-frame.ts'
import type { Acknowledgement, DecodedFrame, Frame } from './frame.ts'
import { LinkViolation } from './violation.ts'

/** The first byte of the frames that hold text. */
const textKinds = { hello: 0, bye: 6 } as const
const maxTextBytes = 8192

/** Writes the frame into a buffer from `alloc`. */
export function encodeFrame(
  frame: Frame,
  acknowledgement: Acknowledgement,
  alloc: (bytes: number) => Buffer = Buffer.allocUnsafe,
): Buffer {
  if (frame.kind !== 'hello' && frame.kind !== 'bye') return encodeCompactFrame(frame, acknowledgement, alloc)
  const text = Buffer.from(frame.kind === 'hello' ? frame.text : frame.reason).subarray(0, maxTextBytes)
  const bytes = alloc(1 + text.length)
  bytes[0] = textKinds[frame.kind]
  bytes.set(text, 1)
  return bytes
}

/** Reads a frame; the payload is a view of `bytes`. Undefined for an unknown kind. Throws LinkViolation. */
export function decodeFrame(bytes: Buffer): DecodedFrame | undefined {
  if (bytes.length === 0) throw new LinkViolation('an empty frame')
  if (isCompact(bytes)) return decodeCompactFrame(bytes)
  if (bytes[0] !== textKinds.hello && bytes[0] !== textKinds.bye) return undefined
  const kind = bytes[0] === textKinds.hello ? 'hello' : 'bye'
  if (bytes.length > 1 + maxTextBytes) throw new LinkViolation(`a ${kind} of ${bytes.length} bytes`)
  const text = bytes.toString('utf8', 1)
  return { frame: kind === 'hello' ? { kind, text } : { kind, reason: text } }
}
