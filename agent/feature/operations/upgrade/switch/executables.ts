/** The executables that a node keeps in its data directory, and the replacement of the installed one. */

import { createHash } from 'node:crypto'
import { constants, createReadStream, existsSync } from 'node:fs'
import { access, appendFile, copyFile, open, readdir, rename, rm, stat, statfs, truncate } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import { syncDirectory, writeAtomically } from '../../../../../mesh/file/atomic-file.ts'
import { createPrivateDirectory } from '../../../../../mesh/identity/private-file.ts'
import { packedToken, tokenTail } from '../../../../payload/packed-token.ts'
import { type ReleaseFile, verifyFile } from '../../../../release/manifest.ts'

export type Content = Pick<ReleaseFile, 'sha256' | 'sizeBytes'>

/** This node cannot replace its own executable. */
export class ManualUpgradeNeeded extends Error {}

/** Still the running executable after the installed file was replaced. */
export const runningExecutable = '/proc/self/exe'

/** Left free for the Raft log, and for unpacking the new container runtime. */
const spareBytes = 256 * 1024 * 1024

/** A file has this name only when it is complete, verified and on disk. */
export function storedPath(folder: string, { sha256 }: Pick<Content, 'sha256'>): string {
  if (!/^[0-9a-f]{64}$/.test(sha256)) throw new Error('expected a SHA-256 checksum')
  return join(folder, `skein-${sha256}`)
}

export const isStored = (folder: string, content: Content): boolean => existsSync(storedPath(folder, content))

/** Leaves out the join token that `skein pack` may have appended. */
export async function measureExecutable(path: string): Promise<Content> {
  const sizeBytes = (await stat(path)).size - (packedToken(path)?.sizeBytes ?? 0)
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path, { end: sizeBytes - 1 })) hash.update(chunk)
  return { sizeBytes, sha256: hash.digest('hex') }
}

/** Changes when one of the files is written or replaced. */
export async function stampOf(...paths: string[]): Promise<string> {
  const stats = await Promise.all(paths.map((path) => stat(path, { bigint: true })))
  return stats.map(({ ino, size, ctimeNs }) => `${ino}/${size}/${ctimeNs}`).join(' ')
}

async function assertSpace(folder: string, neededBytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(folder)
  if (bavail * bsize < neededBytes) throw new Error(`${folder} needs ${Math.ceil(neededBytes / 1e6)} MB of free space`)
}

/** Stores what `fill` writes. If `fill` fails, its file stays for the next attempt. Wrong content is deleted. */
export async function store(
  folder: string,
  content: Content,
  fill: (partial: string) => Promise<void>,
  suffix = 'partial',
): Promise<void> {
  if (isStored(folder, content)) return
  await createPrivateDirectory(folder)
  await assertSpace(folder, content.sizeBytes + spareBytes)
  const path = storedPath(folder, content)
  const partial = `${path}.${suffix}`
  await fill(partial)
  await verifyOrDelete(partial, content)
  {
    await using file = await open(partial, 'r')
    await file.chmod(0o700)
    await file.sync()
  }
  await rename(partial, path)
  await syncDirectory(folder)
}

export async function verifyOrDelete(path: string, content: Content): Promise<void> {
  try {
    await verifyFile(path, content)
  } catch (error) {
    await rm(path, { force: true })
    throw error
  }
}

/** A command that is interrupted and repeated copies the same file twice. */
const copies = new KeyedMutex()

/** Stores a local file, without a packed token. */
export function storeCopy(folder: string, source: string, content: Content): Promise<void> {
  const copy = async (partial: string) => {
    await copyFile(source, partial, constants.COPYFILE_FICLONE)
    await truncate(partial, content.sizeBytes)
  }
  return copies.run(folder, () => store(folder, content, copy, 'copy'))
}

export const hasExecutables = async (folder: string): Promise<boolean> =>
  existsSync(folder) && (await readdir(folder)).some((name) => name.startsWith('skein-'))

/** Deletes all other executables and partial downloads. */
export async function keepOnly(folder: string, kept: readonly Content[]): Promise<void> {
  for (const name of existsSync(folder) ? await readdir(folder) : []) {
    const sha256 = /^skein-([0-9a-f]{64})/.exec(name)?.[1]
    if (sha256 && !kept.some((each) => each.sha256 === sha256)) await rm(join(folder, name), { force: true })
  }
}

/** Finds the usual reasons why `install` would fail, before the node restarts. */
export async function assertReplaceable(installed: string, { sizeBytes }: Content): Promise<void> {
  await access(dirname(installed), constants.W_OK).catch(() => {
    throw new ManualUpgradeNeeded(`${dirname(installed)} is read-only`)
  })
  await assertSpace(dirname(installed), sizeBytes)
}

export async function assertExecutable(folder: string, content: Content): Promise<void> {
  await access(storedPath(folder, content), constants.X_OK).catch(() => {
    throw new Error(`programs in ${folder} cannot run: mount it without noexec`)
  })
}

export const unfinishedInstall = (installed: string): string =>
  join(dirname(installed), `.${basename(installed)}.upgrade`)

/** Replaces the installed executable atomically. Keeps its owner, its mode and its packed token. */
export async function install(source: string, content: Content, installed: string): Promise<void> {
  const temporary = unfinishedInstall(installed)
  const { mode, uid, gid } = await stat(installed)
  const token = packedToken(installed)
  const fill = async () => {
    await copyFile(source, temporary, constants.COPYFILE_FICLONE)
    await verifyFile(temporary, content)
    if (token) await appendFile(temporary, tokenTail(token.text))
  }
  await writeAtomically(installed, fill, { temporary, mode: mode & 0o777, owner: { uid, gid } })
}
