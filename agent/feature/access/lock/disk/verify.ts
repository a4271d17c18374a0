import type { BigIntStats } from 'node:fs'
import { type FileHandle, lstat, open, readdir, readlink } from 'node:fs/promises'
import { atPath, reach } from '../../../../../mesh/file/long-path.ts'
import { below, nextData, readAttributes, writeMetadata } from '../../../data/volumes/index.ts'
import { allocate, dropCache, nextHole } from './system-calls.ts'

const chunkBytes = 1024 * 1024
const comparedFields = ['mode', 'uid', 'gid', 'rdev'] as const

/** Sorted, and as latin1, because file names need not be UTF-8. */
export async function namesIn(directory: Buffer): Promise<string[]> {
  const names = await atPath(directory, (short) => readdir(short, { encoding: 'buffer' }))
  return names.map((name) => Buffer.from(name).toString('latin1')).sort()
}

export const entryOf = (directory: Buffer, name: string): Buffer => below(directory, Buffer.from(name, 'latin1'))

/**
 * Throws unless a flushed copy, read back from the disk, equals its source in names, contents and metadata. `skipped` are
 * names at the top of the source. A file that was preallocated, such as a volume image, gets its reservation back.
 */
export async function verifyCopy(
  source: string,
  copy: string,
  skipped: readonly string[],
  { signal, wipes }: { signal: AbortSignal; wipes: boolean },
): Promise<void> {
  const buffers = [Buffer.alloc(chunkBytes), Buffer.alloc(chunkBytes)] as const

  async function hasSameContent(from: Buffer, to: Buffer, stats: BigIntStats, copied: BigIntStats): Promise<boolean> {
    if (stats.size !== copied.size || stats.mtimeNs !== copied.mtimeNs) return false
    await using original = await open(from, 'r')
    await using file = await open(to, 'r+')
    const size = Number(stats.size)
    if (size > chunkBytes && stats.blocks * 512n >= stats.size && copied.blocks * 512n < stats.size) {
      // Reserved space keeps its old content until it is written.
      if (wipes) await fillHoles(file, size, buffers[0].fill(0), signal)
      else if (!allocate(file.fd, size)) throw new Error(`no space is left for the copy of ${from}`)
      await writeMetadata(to, stats, readAttributes(from, true))
    }
    dropCache(file.fd)
    const next = (offset: number) => Math.min(nextData(original.fd, offset), nextData(file.fd, offset))
    for (let offset = next(0); offset < size; offset = next(offset + chunkBytes)) {
      signal.throwIfAborted()
      const length = Math.min(chunkBytes, size - offset)
      const reads = await Promise.all([original, file].map((one, at) => one.read(buffers[at]!, 0, length, offset)))
      if (reads.some(({ bytesRead }) => bytesRead !== length)) return false
      if (buffers[0].compare(buffers[1], 0, length, 0, length) !== 0) return false
    }
    return true
  }

  /** Returns the entries of a directory. */
  async function compareOne(original: Buffer, copy: Buffer, ignored: readonly string[]): Promise<string[]> {
    const check = (isSame: boolean, what: string) => {
      if (!isSame) throw new Error(`the encrypted copy of ${original} differs in its ${what}`)
    }
    using reachedOriginal = reach(original)
    using reachedCopy = reach(copy)
    const [from, to] = [reachedOriginal.path, reachedCopy.path]
    const [stats, copied] = await Promise.all([lstat(from, { bigint: true }), lstat(to, { bigint: true })])
    for (const field of comparedFields) check(stats[field] === copied[field], field)
    const attributes = readAttributes(to, true)
    for (const [name, value] of readAttributes(from, true)) check(attributes.get(name)?.equals(value) === true, name)
    if (stats.isFile()) check(await hasSameContent(from, to, stats, copied), 'content')
    if (stats.isSymbolicLink()) check((await readlink(from, 'latin1')) === (await readlink(to, 'latin1')), 'target')
    if (!stats.isDirectory()) return []
    const names = (await namesIn(from)).filter((name) => !ignored.includes(name))
    check(names.join('/') === (await namesIn(to)).join('/'), 'entries')
    return names
  }

  async function compare(from: Buffer, to: Buffer, ignored: readonly string[] = []): Promise<void> {
    signal.throwIfAborted()
    for (const name of await compareOne(from, to, ignored)) await compare(entryOf(from, name), entryOf(to, name))
  }

  await compare(Buffer.from(source), Buffer.from(copy), skipped)
}

async function fillHoles(file: FileHandle, size: number, zeros: Buffer, signal: AbortSignal): Promise<void> {
  for (let offset = 0; offset < size; offset = nextHole(file.fd, offset) ?? size) {
    for (const end = Math.min(nextData(file.fd, offset), size); offset < end;) {
      signal.throwIfAborted()
      offset += (await file.write(zeros, 0, Math.min(zeros.length, end - offset), offset)).bytesWritten
    }
  }
  await file.sync()
}
