import { closeSync, openSync, readSync } from 'node:fs'

const maxMessageBytes = 4096

/** The last 4096 bytes; empty when there is no such file. */
export function readTail(file: string): string {
  let fd: number
  try {
    fd = openSync(file, 'r')
  } catch {
    return ''
  }
  try {
    const size = Bun.file(file).size
    const bytes = Buffer.alloc(maxMessageBytes)
    return bytes.toString('utf8', 0, readSync(fd, bytes, 0, maxMessageBytes, Math.max(0, size - maxMessageBytes)))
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
