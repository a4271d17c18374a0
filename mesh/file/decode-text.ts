/** A file as text with `\n` line ends, however an editor saved it. */
export interface DecodedText {
  text: string
  /** The file has Windows line ends, which it keeps when it is rewritten. */
  hasCrlf: boolean
  /** The file is not valid Unicode and was read as Windows-1252. That is a guess, good enough for comments only. */
  isGuessed: boolean
}

/** Detects the encoding, and normalizes line ends. May modify `bytes`. */
export function decodeText(bytes: Buffer): DecodedText {
  const decoded = decode(bytes)
  const text = decoded.text
    .replace(/^\uFEFF+/gm, '')
    .replace(/\r+\n?/g, (end) => (end.endsWith('\n') ? '\n' : '\n'.repeat(end.length)))
  return { text, hasCrlf: decoded.text.includes('\r\n'), isGuessed: decoded.isGuessed }
}

function decode(bytes: Buffer): Omit<DecodedText, 'hasCrlf'> {
  const [first, second] = bytes
  // Without a byte order mark, UTF-16 shows by the zero byte of its first ASCII character.
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0)
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
  if ((isLittleEndian || isBigEndian) && bytes.length % 2 === 0) {
    return { text: (isBigEndian ? bytes.swap16() : bytes).toString('utf16le'), isGuessed: false }
  }
  try {
    return { text: new TextDecoder('utf-8', { fatal: true }).decode(bytes), isGuessed: false }
  } catch {
    return { text: new TextDecoder('windows-1252').decode(bytes), isGuessed: true }
  }
}
