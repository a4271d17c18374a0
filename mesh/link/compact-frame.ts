import { type Acknowledgement, type DecodedFrame, demandStates, type Frame, maxPayloadBytes } from './frame.ts'
import { LinkViolation } from './violation.ts'

/**
 * The encoding of all frames but hello and bye. The first byte has its high bit set, three flags and the kind. Varints
 * follow: the two acknowledgements, then the fields of the kind. A data frame ends with its payload.
 */
const compactBit = 0x80
const flagBulk = 0x10
const flagFirst = 0x20
const flagLast = 0x40
const kindMask = 0x0f
const kinds = ['data', 'acknowledgement', 'ping', 'pong', 'use', 'demand'] as const
/** Enough for a sequence number of 48 bits. */
const maxVarintBytes = 7

type CompactFrame = Extract<Frame, { kind: (typeof kinds)[number] }>

export const isCompact = (bytes: Buffer): boolean => ((bytes[0] ?? 0) & compactBit) !== 0

export function encodeCompactFrame(
  frame: CompactFrame,
  acknowledgement: Acknowledgement,
  alloc: (bytes: number) => Buffer,
): Buffer {
  const head = [compactBit | kinds.indexOf(frame.kind)]
  for (let value of [...acknowledgement, ...fieldsOf(frame)]) {
    for (; value >= 128; value = Math.floor(value / 128)) head.push((value % 128) | 128)
    head.push(value)
  }
  const bytes = alloc(head.length + (frame.kind === 'data' ? frame.payload.length : 0))
  bytes.set(head)
  if (frame.kind !== 'data') return bytes
  const isFirst = frame.messageBytes !== undefined
  bytes[0]! |= (frame.lane === 1 ? flagBulk : 0) | (isFirst ? flagFirst : 0) | (frame.isLast ? flagLast : 0)
  bytes.set(frame.payload, head.length)
  return bytes
}

function fieldsOf(frame: CompactFrame): number[] {
  switch (frame.kind) {
    case 'data':
      return [frame.seq, frame.protocol, ...(frame.messageBytes === undefined ? [] : [frame.messageBytes])]
    case 'acknowledgement':
      return []
    case 'ping':
      return [frame.token, frame.rttUs]
    case 'pong':
      return [frame.token]
    case 'use':
      return [frame.choice]
    case 'demand':
      return [demandStates.indexOf(frame.state)]
  }
}

/** Undefined for a kind or a state that a later release added. Throws LinkViolation. */
export function decodeCompactFrame(bytes: Buffer): DecodedFrame | undefined {
  const first = bytes[0]!
  const kind = kinds[first & kindMask]
  if (kind === undefined) return undefined
  let offset = 1
  const next = (): number => {
    for (let value = 0, index = 0; index < maxVarintBytes && offset < bytes.length; index++) {
      const byte = bytes[offset++]!
      value += (byte & 127) * 128 ** index
      if (byte < 128) return value
    }
    throw new LinkViolation(`a ${kind} frame of ${bytes.length} bytes`)
  }
  const acknowledgement: Acknowledgement = [next(), next()]
  switch (kind) {
    case 'data': {
      const [seq, protocol] = [next(), next()]
      const messageBytes = (first & flagFirst) === 0 ? undefined : next()
      const payload = bytes.subarray(offset)
      if (payload.length > maxPayloadBytes) throw new LinkViolation(`a data frame with ${payload.length} bytes`)
      const [lane, isLast] = [(first & flagBulk) === 0 ? 0 : 1, (first & flagLast) !== 0] as const
      return { frame: { kind, lane, seq, protocol, messageBytes, isLast, payload }, acknowledgement }
    }
    case 'acknowledgement':
      return { frame: { kind }, acknowledgement }
    case 'ping':
      return { frame: { kind, token: next() >>> 0, rttUs: next() >>> 0 }, acknowledgement }
    case 'pong':
      return { frame: { kind, token: next() }, acknowledgement }
    case 'use':
      return { frame: { kind, choice: next() >>> 0 }, acknowledgement }
    case 'demand': {
      const state = demandStates[next()]
      return state && { frame: { kind, state }, acknowledgement }
    }
  }
}
