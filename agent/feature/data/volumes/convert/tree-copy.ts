import { type BigIntStats, constants } from 'node:fs'
import { type FileHandle, link, lstat, mkdir, open, readdir, readlink, rmdir, symlink, unlink } from 'node:fs/promises'
import { atPath, reach } from '../../../../../mesh/file/long-path.ts'
import { below, createSpecialFile, nextData, readAttributes, writeMetadata } from './file-metadata.ts'

const chunkBytes = 1024 * 1024
const blockBytes = 4096
/** Further files are compared again in the next pass. */
const maxRemembered = 1_000_000
/** What a walk meets when a pod removes or replaces a file under it. */
const raceCodes = ['ENOENT', 'ENOTDIR', 'EISDIR', 'ELOOP', 'EINVAL', 'ENXIO', 'ENODATA', 'ESPIPE', 'EAGAIN', 'EACCES']

export interface Pass {
  /**
   * Set while pods still write. A later pass may skip a file only if its last change was before this time. The caller
   * must flush the source after this time, because a write to a dirty mapped page changes no timestamp.
   */
  settledBeforeMs?: number
  signal: AbortSignal
  progress?(readBytes: number): void
}

interface TreeOptions {
  /** Names at the top of the source that are not copied. */
  skipped?: readonly string[]
  /** Also copies the labels that say which PVC a folder belongs to. */
  keepsLabels?: boolean
}

const namesIn = async (path: Buffer): Promise<Buffer[]> =>
  (await atPath(path, (short) => readdir(short, { encoding: 'buffer' }))).map((name) => Buffer.from(name))

/**
 * Makes a directory equal to another, in repeated passes that write only the blocks that differ. Keeps owners, modes,
 * times, hard links, extended attributes, holes and special files. Nothing else may write to the target. If the source is
 * untrusted and in use, give a path from `openTreeWithoutLinks`.
 */
export class TreeCopy {
  readonly #buffers = [Buffer.alloc(chunkBytes), Buffer.alloc(chunkBytes)] as const
  /** Hashes of path, inode and change time: of the files that the previous pass has copied, and of this pass. */
  #copied = new Set<number | bigint>()
  #copying = new Set<number | bigint>()
  /** The first target of each inode that has further names to come. */
  readonly #linked = new Map<string, { path: Buffer; remaining: bigint }>()
  #readBytes = 0

  constructor(
    private readonly source: string,
    private readonly target: string,
    private readonly options: TreeOptions = {},
  ) {}

  /** Resolves to the number of bytes read. */
  async run(pass: Pass): Promise<number> {
    this.#copied = this.#copying
    this.#copying = new Set()
    this.#linked.clear()
    this.#readBytes = 0
    await this.#copy(Buffer.from(this.source), Buffer.from(this.target), true, pass)
    return this.#readBytes
  }

  async #copy(from: Buffer, to: Buffer, exists: boolean, pass: Pass): Promise<void> {
    pass.signal.throwIfAborted()
    const stats = await atPath(from, (short) => lstat(short, { bigint: true }))
    const present = exists ? await atPath(to, (short) => lstat(short, { bigint: true })) : undefined
    if (stats.isDirectory()) {
      if (present && !present.isDirectory()) await atPath(to, unlink)
      if (!present?.isDirectory()) await atPath(to, mkdir)
      await this.#copyEntries(from, to, pass)
    }
    // Only now, so that no descriptors are held for the parents of a deep file.
    using source = reach(from)
    using target = reach(to)
    const copyMetadata = () => writeMetadata(target.path, stats, readAttributes(source.path, this.options.keepsLabels))
    if (stats.isDirectory()) return await copyMetadata()
    const inode = `${stats.dev}:${stats.ino}`
    const first = this.#linked.get(inode)
    if (first) {
      if (--first.remaining === 0n) this.#linked.delete(inode)
      if (present) await removeTree(to)
      return await atPath(first.path, (short) => link(short, target.path))
    }
    const version = Bun.hash(below(to, Buffer.from(`${inode}:${stats.ctimeNs}:${stats.size}`)))
    if (!present || !this.#copied.has(version)) {
      if (present && !(stats.isFile() && present.isFile() && present.nlink === 1n)) await removeTree(to)
      if (stats.isFile()) await this.#copyFile(source.path, target.path, stats, pass)
      else if (stats.isSymbolicLink()) await symlink(await readlink(source.path, { encoding: 'buffer' }), target.path)
      else createSpecialFile(target.path, stats)
      await copyMetadata()
    }
    if (stats.nlink > 1n) this.#linked.set(inode, { path: to, remaining: stats.nlink - 1n })
    if (stats.ctimeMs < (pass.settledBeforeMs ?? 0) && this.#copying.size < maxRemembered) this.#copying.add(version)
  }

  async #copyEntries(from: Buffer, to: Buffer, pass: Pass): Promise<void> {
    const keysIn = async (path: Buffer) => new Set((await namesIn(path)).map((name) => name.toString('latin1')))
    const [wanted, present] = await Promise.all([keysIn(from), keysIn(to)])
    if (from.equals(Buffer.from(this.source))) for (const name of this.options.skipped ?? []) wanted.delete(name)
    for (const key of present) if (!wanted.has(key)) await removeTree(below(to, Buffer.from(key, 'latin1')))
    for (const key of wanted) {
      const name = Buffer.from(key, 'latin1')
      await this.#copy(below(from, name), below(to, name), present.has(key), pass).catch((error) => {
        if (pass.settledBeforeMs === undefined || !raceCodes.includes(error.code)) throw error
      })
    }
  }

  async #copyFile(from: Buffer, to: Buffer, stats: BigIntStats, { signal, progress }: Pass): Promise<void> {
    const { O_RDONLY, O_RDWR, O_CREAT, O_NOFOLLOW, O_NONBLOCK } = constants
    await using source = await open(from, O_RDONLY | O_NOFOLLOW | O_NONBLOCK)
    if ((await source.stat({ bigint: true })).ino !== stats.ino)
      throw Object.assign(new Error(`${from} was replaced`), { code: 'ENOENT' })
    await using target = await open(to, O_RDWR | O_CREAT | O_NOFOLLOW, 0o600)
    const size = Number(stats.size)
    await target.truncate(size)
    const next = (offset: number) => Math.min(nextData(source.fd, offset), nextData(target.fd, offset))
    for (let offset = next(0); offset < size;) {
      signal.throwIfAborted()
      const [wanted, present] = this.#buffers
      const { bytesRead } = await source.read(wanted, 0, Math.min(chunkBytes, size - offset), offset)
      // The file has shrunk, which the next pass sees.
      if (bytesRead === 0) return
      if ((await target.read(present, 0, bytesRead, offset)).bytesRead !== bytesRead)
        throw new Error(`${to} cannot be read back: check the disk`)
      await writeDifferences(target, offset, wanted.subarray(0, bytesRead), present)
      this.#readBytes += bytesRead
      progress?.(this.#readBytes)
      offset = next(offset + bytesRead)
    }
  }
}

async function writeDifferences(file: FileHandle, offset: number, wanted: Buffer, present: Buffer): Promise<void> {
  const endOf = (start: number) => Math.min(start + blockBytes, wanted.length)
  const differs = (start: number) => wanted.compare(present, start, endOf(start), start, endOf(start)) !== 0
  for (let start = 0; start < wanted.length; start += blockBytes) {
    let end = start
    while (end < wanted.length && differs(end)) end = endOf(end)
    while (start < end) start += (await file.write(wanted, start, end - start, offset + start)).bytesWritten
  }
}

async function removeTree(path: Buffer): Promise<void> {
  if (!(await atPath(path, (short) => lstat(short))).isDirectory()) return atPath(path, unlink)
  for (const name of await namesIn(path)) await removeTree(below(path, name))
  await atPath(path, rmdir)
}
