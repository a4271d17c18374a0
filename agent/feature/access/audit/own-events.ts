import { type FileHandle, open, stat } from 'node:fs/promises'
import { basename } from 'node:path'
import { type AuditFiles, retained } from './audit-files.ts'
import { type EventQuery, matchesQuery, parseEvent } from './event-query.ts'

/** An event's line, and the time by which it is sorted. */
export interface TimedLine {
  time: string
  line: string
}

/** The marker that separates stored events from new ones in a followed stream. */
export const caughtUp = 'up to now'

const chunkBytes = 64 * 1024
const newline = 0x0a

/**
 * This node's matching events, oldest first, with backpressure. With `follow`, `caughtUp` comes after the stored events,
 * and new events follow until the signal is aborted.
 */
export async function* ownEvents(
  files: AuditFiles,
  query: EventQuery,
  signal: AbortSignal,
): AsyncGenerator<TimedLine | typeof caughtUp, void> {
  let read: OpenFile | undefined
  let isNew = false
  try {
    while (!signal.aborted) {
      // Both are taken before the file is read to its end, so that no write or rotation is missed.
      const grown = files.grown()
      const isLast = !read || (await isCurrent(files, read))
      for await (const line of read ? linesOf(read) : []) {
        const event = parseEvent(line)
        if (!event && line !== '') files.reportDamage(read!.path)
        if (event && matchesQuery(event, query)) yield { time: event.stageTimestamp, line }
      }
      const next: OpenFile | undefined = read && isLast ? undefined : await nextFile(files, read, query.since)
      if (next) {
        await read?.file.close()
        read = next
        continue
      }
      if (!query.follow) return
      if (!isNew) yield caughtUp
      isNew = true
      await grown
    }
  } finally {
    await read?.file.close()
  }
}

interface OpenFile {
  file: FileHandle
  path: string
  inode: number
  /** The bytes of an incomplete last line. */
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

/** Opens the file after `last`. Without `last`, opens the first file that may have events after `since`. */
async function nextFile(
  files: AuditFiles,
  last: OpenFile | undefined,
  since: string | undefined,
): Promise<OpenFile | undefined> {
  const paths = await files.paths()
  const found = await Promise.all(paths.map(inodeOf))
  const sinceMs = since === undefined ? 0 : Date.parse(since)
  // If `last` has been deleted in the meantime, it was older than all remaining files.
  let at = last ? found.findIndex((one) => one?.ino === last.inode) + 1 : 0
  // The retained events are older still, and some of them were in `last`.
  if (last && at === 0 && basename(paths[0]!) === retained) at++
  while (!last && at < paths.length - 1 && (found[at]?.mtimeMs ?? 0) < sinceMs) at++
  for (; at < paths.length; at++) {
    const file = await open(paths[at]!).catch(() => undefined)
    if (file) return { file, path: paths[at]!, inode: (await file.stat()).ino, rest: Buffer.alloc(0) }
  }
  return undefined
}

/** Reads lines up to the file's current end. */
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
