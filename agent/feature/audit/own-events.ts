import { type FileHandle, open, stat } from 'node:fs/promises'
import type { AuditFiles } from './audit-files.ts'
import { type EventQuery, matchesQuery, parseEvent } from './event-query.ts'

/** An event, with the time by which those of all nodes are put in order. */
export interface TimedLine {
  time: string
  line: string
}

/** Stands between what there was and what comes. */
export const upToNow = 'up to now'

const chunkBytes = 64 * 1024
const newline = 0x0a

/**
 * This node's events that are meant, oldest first, read as fast as they are taken. With `follow` there is no end: `upToNow`
 * comes once, and then what is written from then on, until the signal.
 */
export async function* ownEvents(
  files: AuditFiles,
  query: EventQuery,
  signal: AbortSignal,
): AsyncGenerator<TimedLine | typeof upToNow, void> {
  let read: OpenFile | undefined
  let isNew = false
  try {
    while (!signal.aborted) {
      // Both are asked before the file is read to its end: nothing can come between.
      const grown = files.grown()
      const isLast = !read || (await isCurrent(files, read))
      for await (const line of read ? linesOf(read) : []) {
        const event = parseEvent(line)
        if (event && matchesQuery(event, query)) yield { time: event.stageTimestamp, line }
      }
      const next: OpenFile | undefined = read && isLast ? undefined : await nextFile(files, read, query.since)
      if (next) {
        await read?.file.close()
        read = next
        continue
      }
      if (!query.follow) return
      if (!isNew) yield upToNow
      isNew = true
      await grown
    }
  } finally {
    await read?.file.close()
  }
}

interface OpenFile {
  file: FileHandle
  inode: number
  /** Of a line whose end has not come yet. */
  rest: Buffer
}

const inodeOf = async (path: string) =>
  await stat(path).then(
    ({ ino, mtimeMs }) => ({ ino, mtimeMs }),
    () => undefined,
  )

async function isCurrent(files: AuditFiles, { inode }: OpenFile): Promise<boolean> {
  return (await inodeOf((await files.paths()).at(-1)!))?.ino === inode
}

/** The one behind `last`; without it the first that may have what is asked for. */
async function nextFile(
  files: AuditFiles,
  last: OpenFile | undefined,
  since: string | undefined,
): Promise<OpenFile | undefined> {
  const paths = await files.paths()
  const found = await Promise.all(paths.map(inodeOf))
  const sinceMs = since === undefined ? 0 : Date.parse(since)
  // One that is gone meanwhile was older than all that are left.
  let at = last ? found.findIndex((one) => one?.ino === last.inode) + 1 : 0
  while (!last && at < paths.length - 1 && (found[at]?.mtimeMs ?? 0) < sinceMs) at++
  for (; at < paths.length; at++) {
    const file = await open(paths[at]!).catch(() => undefined)
    if (file) return { file, inode: (await file.stat()).ino, rest: Buffer.alloc(0) }
  }
  return undefined
}

/** To the file's present end. */
async function* linesOf(read: OpenFile): AsyncGenerator<string> {
  for (;;) {
    const { bytesRead, buffer } = await read.file.read(Buffer.allocUnsafe(chunkBytes))
    if (bytesRead === 0) return
    const bytes = Buffer.concat([read.rest, buffer.subarray(0, bytesRead)])
    let start = 0
    for (let end = bytes.indexOf(newline); end >= 0; end = bytes.indexOf(newline, start)) {
      yield bytes.toString('utf8', start, end)
      start = end + 1
    }
    read.rest = bytes.subarray(start)
  }
}
