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

/** The end of a CRI log as a termination message: at most 2048 characters and 80 lines, as upstream. */
export function logText(file: string): string {
  return lastText(file)
    .split(/(?<=\n)/)
    .slice(-80)
    .join('')
    .slice(-2048)
}

export function lastLogLines(file: string): string[] {
  const text = lastText(file)
  return text === '' ? [] : Bun.stripANSI(text).trimEnd().split('\n')
}

/** The text in the last 32 KiB of a CRI log, which hold at least one whole entry. Partial entries are joined. */
function lastText(file: string): string {
  let text = ''
  for (const entry of readTail(file, 32 * 1024).split('\n')) {
    const [, stream, tag, ...words] = entry.split(' ')
    if (stream === 'stdout' || stream === 'stderr') text += words.join(' ') + (tag === 'F' ? '\n' : '')
  }
  return text
}
