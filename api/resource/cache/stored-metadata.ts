const quote = 0x22
const comma = 0x2c
const backslash = 0x5c
const openBrace = 0x7b
const closeBrace = 0x7d
const openBracket = 0x5b
const closeBracket = 0x5d
const skippedMember = Buffer.from('"managedFields"')
/** Decodes a range without `subarray`, which would give the value a permanent ArrayBuffer. */
const { toString: decode } = Buffer.prototype as Buffer

/**
 * The JSON text of a stored object's metadata, without managed fields. Later bytes are not read.
 *
 * @param start The offset after the metadata's opening brace.
 */
export function briefMetadataText(value: Uint8Array, start: number): string {
  const runs: string[] = []
  let runStart = start
  let at = start
  const endRun = (): void => {
    if (at > runStart) runs.push(decode.call(value, 'utf8', runStart, at - 1))
  }
  do {
    const next = memberEnd(value, at) + 1
    if (isSkipped(value, at)) {
      endRun()
      runStart = next
    }
    at = next
  } while (value[at - 1] === comma)
  endRun()
  return `{${runs.join()}}`
}

function isSkipped(value: Uint8Array, at: number): boolean {
  let same = 0
  while (same < skippedMember.length && skippedMember[same] === value[at + same]) same++
  return same === skippedMember.length
}

/** The offset of the comma or brace that ends the member at `start`. */
function memberEnd(value: Uint8Array, start: number): number {
  let depth = 0
  for (let at = start; at < value.length; at++) {
    const byte = value[at]
    if (byte === quote) {
      for (at++; at < value.length && value[at] !== quote; at++) if (value[at] === backslash) at++
    } else if (depth === 0 && (byte === comma || byte === closeBrace)) return at
    else if (byte === openBrace || byte === openBracket) depth++
    else if (byte === closeBrace || byte === closeBracket) depth--
  }
  throw new Error('the metadata of a stored object is incomplete')
}
