import { type FileHandle, open, stat } from 'node:fs/promises'
import { type LineFormat, LineFormatter } from './log-line.ts'
import { rotatedFiles } from './rotated-files.ts'

export interface LogReadOptions extends LineFormat {
  file: string
  follow: boolean
  tailLines?: number
  limitBytes?: number
  /** Whether more may be written: asked at the end of the file when following. */
  isRunning(): Promise<boolean>
}

const chunkBytes = 64 << 10
const pollMs = 100
/** The coarsest resolution of file modification times. */
const fileTimeMs = 2000
const newline = 0x0a

/** A log as a stream. Reads only as fast as it is consumed; ends by itself unless it follows a running container. */
export function readLog(reading: LogReadOptions): ReadableStream<Uint8Array> {
  const cancelled = new AbortController()
  const lines = readLines(reading, cancelled.signal)
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const { done, value } = await lines.next()
        if (done) controller.close()
        else controller.enqueue(value)
      },
      async cancel() {
        // A generator that is waiting for more data cannot return until it is woken.
        cancelled.abort()
        await lines.return(undefined)
      },
    },
    { highWaterMark: 1 },
  )
}

async function* readLines(reading: LogReadOptions, cancelled: AbortSignal): AsyncGenerator<Uint8Array> {
  const formatter = new LineFormatter(reading)
  let left = reading.limitBytes ?? Number.POSITIVE_INFINITY
  for await (const batch of readBatches(reading, cancelled)) {
    const parts: Uint8Array[] = []
    let start = 0
    for (let end = batch.indexOf(newline); end >= 0; end = batch.indexOf(newline, start)) {
      const part = formatter.format(batch.subarray(start, end))
      if (part) parts.push(part)
      start = end + 1
    }
    if (parts.length === 0) continue
    const bytes = Buffer.concat(parts)
    yield bytes.subarray(0, left)
    left -= bytes.length
    if (left <= 0) return
  }
}

/**
 * Yields batches of whole lines: from the rotated files, then from the current file, which is followed across
 * rotations.
 */
async function* readBatches(reading: LogReadOptions, cancelled: AbortSignal): AsyncGenerator<Buffer> {
  const files = await openAll(reading)
  let handle = files.at(-1)!
  // The last read detected a rotation; data written during the switch must still be read.
  let isRotated = false
  try {
    const sizes = await Promise.all(files.map(async (file) => (await file.stat()).size))
    const start = await startOf(files, sizes, reading.tailLines)
    // Without `follow`, later writes are ignored, because they would lengthen the tail.
    const lastBytes = reading.follow ? Number.POSITIVE_INFINITY : sizes.at(-1)!
    let { position } = start
    for (const skipped of files.splice(0, start.index)) await skipped.close()
    handle = files.shift()!
    let rest: Buffer = Buffer.alloc(0)
    while (!cancelled.aborted) {
      const running = !reading.follow || (await reading.isRunning())
      const length = files.length > 0 ? chunkBytes : Math.min(chunkBytes, lastBytes - position)
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(chunkBytes), 0, length, position)
      if (bytesRead > 0) {
        position += bytesRead
        const bytes =
          rest.length === 0 ? buffer.subarray(0, bytesRead) : Buffer.concat([rest, buffer.subarray(0, bytesRead)])
        const end = bytes.lastIndexOf(newline) + 1
        rest = bytes.subarray(end)
        if (end > 0) yield bytes.subarray(0, end)
        continue
      }
      if (!reading.follow && files.length === 0) return
      if (isRotated || files.length > 0) {
        const next = files.shift() ?? (await openNext(handle, reading.file))
        await handle.close()
        handle = next
        position = 0
        // A partial line left by a crash must not be joined with the next file's first line.
        rest = Buffer.alloc(0)
        isRotated = false
        continue
      }
      isRotated = await isReplaced(handle, reading.file)
      // The container had exited before this read found nothing new.
      if (!running && !isRotated) return
      await Bun.sleep(pollMs)
    }
  } finally {
    for (const file of new Set([handle, ...files])) await file.close()
  }
}

/** Opens all current files of a log, oldest first, so that a slow reader keeps files that are rotated away. */
async function openAll({ file, sinceMs = 0 }: LogReadOptions): Promise<FileHandle[]> {
  const present = await open(file, 'r').catch(async (error) => {
    // The log was just renamed, and the new file does not exist yet.
    const last = (await rotatedFiles(file)).at(-1)
    if (last === undefined) throw error
    return await open(last, 'r')
  })
  const older: FileHandle[] = []
  const { ino } = await present.stat()
  // What cannot be listed, looked at or opened was removed meanwhile.
  for (const name of await rotatedFiles(file).catch(() => [])) {
    const seen = await stat(name).catch(() => undefined)
    if (seen?.ino === ino) break
    const isWanted = seen !== undefined && seen.mtimeMs + fileTimeMs >= sinceMs
    const handle = isWanted && (await open(name, 'r').catch(() => undefined))
    if (handle) older.push(handle)
  }
  return [...older, present]
}

/** Whether another file has taken the place of the opened one. */
async function isReplaced(handle: FileHandle, file: string): Promise<boolean> {
  const [own, present] = await Promise.all([handle.stat(), stat(file).catch(() => undefined)])
  return present !== undefined && present.ino !== own.ino
}

/**
 * Opens the file that follows the open one, or the oldest file if that is gone. A slow reader may be several files
 * behind.
 */
async function openNext(handle: FileHandle, file: string): Promise<FileHandle> {
  const { ino } = await handle.stat()
  for (;;) {
    const files = [...(await rotatedFiles(file)), file]
    const inodes = await Promise.all(files.map(async (name) => (await stat(name).catch(() => undefined))?.ino))
    try {
      return await open(files[inodes.indexOf(ino) + 1] ?? file, 'r')
    } catch (error) {
      // Removed, or renamed once more, since it was listed.
      if ((error as { code?: string }).code !== 'ENOENT') throw error
      await Bun.sleep(pollMs)
    }
  }
}

/** In which of the files, and where in it, the last `lines` lines begin. */
async function startOf(files: readonly FileHandle[], sizes: readonly number[], lines: number | undefined) {
  if (lines === undefined) return { index: 0, position: 0 }
  const block = Buffer.alloc(chunkBytes)
  let found = 0
  for (const [index, handle] of [...files.entries()].reverse()) {
    const size = sizes[index]!
    if (found === lines) return { index, position: size }
    for (let end = size; end > 0; end -= chunkBytes) {
      const from = Math.max(0, end - chunkBytes)
      const { bytesRead } = await handle.read(block, 0, end - from, from)
      for (let i = bytesRead - 1; i >= 0; i--) {
        // The newline at the very end closes the last line and begins none.
        if (block[i] !== newline || from + i === size - 1) continue
        if (++found === lines) return { index, position: from + i + 1 }
      }
    }
    // The first line of a file has no newline before it.
    if (size > 0) found++
  }
  return { index: 0, position: 0 }
}
