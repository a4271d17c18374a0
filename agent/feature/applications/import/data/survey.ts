import { lstatSync, readdirSync, readlinkSync, realpathSync } from 'node:fs'
import { below } from '../../../data/volumes/index.ts'
import { inodeOf } from './writers.ts'

export interface Survey {
  /** On disk: without holes, and hard links count once. */
  sizeBytes: number
  /** A hash of what a faithful copy keeps: names, types, modes, owners, sizes, link targets and modification times. */
  fingerprint: string
  /** A hash that changes with every write to this tree. */
  version: string
  /** A process that could write to the tree. */
  writer?: string
}

/** Reads the metadata of a directory tree. */
export function survey(directory: string, writers: ReadonlyMap<string, string> = new Map()): Survey {
  const root = Buffer.from(realpathSync(directory))
  const [fingerprint, version] = [new Bun.CryptoHasher('sha256'), new Bun.CryptoHasher('sha256')]
  let sizeBytes = 0
  let writer: string | undefined
  const pending: Buffer[] = [root]
  for (let path = pending.pop(); path; path = pending.pop()) {
    const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false })
    // Archivers leave sockets out.
    if (!stats || stats.isSocket()) continue
    writer ??= writers.get(inodeOf(stats))
    sizeBytes += (Number(stats.blocks) * 512) / (stats.isDirectory() ? 1 : Number(stats.nlink) || 1)
    // Whole seconds, because tar keeps no more by default.
    const content = stats.isFile()
      ? `${stats.size} ${stats.mtimeMs / 1000n}`
      : stats.isSymbolicLink() && readlinkSync(path)
    fingerprint.update(path.subarray(root.length)).update(`\0${stats.mode} ${stats.uid} ${stats.gid} ${content}\0`)
    version.update(`${stats.ino} ${stats.ctimeNs} ${stats.size}\0`)
    if (!stats.isDirectory()) continue
    const names = readdirSync(path, { encoding: 'buffer' }).map((name) => Buffer.from(name))
    for (const name of names.sort(Buffer.compare)) pending.push(below(path, name))
  }
  return {
    sizeBytes: Math.round(sizeBytes),
    fingerprint: fingerprint.digest('hex'),
    version: version.digest('hex'),
    writer,
  }
}
