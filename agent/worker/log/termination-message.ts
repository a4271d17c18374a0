import { closeSync, openSync, readSync } from 'node:fs'

const maxMessageBytes = 4096

/** The last bytes; empty when there is no such file. */
export function readTail(file: string, maxBytes = maxMessageBytes): string {
  let fd: number
  try {
    fd = openSync(file, 'r')
  } catch {
    return ''
  }
  try {
    const size = Bun.file(file).size
    const bytes = Buffer.alloc(maxBytes)
    return bytes.toString('utf8', 0, readSync(fd, bytes, 0, maxBytes, Math.max(0, size - maxBytes)))
  } finally {
    closeSync(fd)
  }
}

/** The text of CRI log lines, at most 2048 bytes and 80 lines as upstream. */
export function logText(lines: string): string {
  const texts = lines
    .split('\n')
    .slice(-81)
    .map((line) => line.split(' ').slice(3).join(' '))
  return texts.join('\n').slice(-2048).trim()
}

/** The lines in the last 32 KiB of a CRI log, which hold at least one whole entry. Partial entries are joined. */
export function lastLogLines(file: string): string[] {
  let text = ''
  for (const entry of readTail(file, 32 * 1024).split('\n')) {
    const [, stream, tag, ...words] = entry.split(' ')
    if (stream === 'stdout' || stream === 'stderr') text += words.join(' ') + (tag === 'F' ? '\n' : '')
  }
  return text === '' ? [] : Bun.stripANSI(text).trimEnd().split('\n')
}
