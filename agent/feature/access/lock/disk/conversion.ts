/** Encrypts a directory that holds data. The names in the directory are the only record of progress: see DESIGN.md. */
import { existsSync, readdirSync } from 'node:fs'
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { syncDirectory } from '../../../../../mesh/file/atomic-file.ts'
import { recordName } from '../../../../cluster/node-record.ts'
import { lockNames } from '../../../../framework/data-directory.ts'
import { addKey, encryptDirectory } from '../../../../worker/host/fscrypt.ts'
import { markerOf } from '../../../../worker/volume/local-path/node-path.ts'
import { TreeCopy } from '../../../data/volumes/index.ts'
import { eraseTree, removeTree, wipeFreeSpace } from './erase.ts'
import { assertUnused } from './obstacles.ts'
import { discardFreeBlocks, syncFileSystem } from './system-calls.ts'
import { verifyCopy } from './verify.ts'

/** The sockets and the native addons of the process that converts. They hold no data. */
export const processFolders = ['run', 'addons']
const notCopied = [...Object.values(lockNames), 'lost+found', ...processFolders]
/** No release uses a data directory, or a directory of volumes, that has lost this entry. */
const anchors = ['identity', basename(markerOf('/'))]

export interface Progress {
  signal: AbortSignal
  /** Whether free space is overwritten instead of discarded. */
  wipes: boolean
  /** Called before each step. */
  step(text: string): void
}

const pathsIn = (directory: string) => ({
  partial: join(directory, lockNames.partial),
  encrypted: join(directory, lockNames.encrypted),
  clear: join(directory, lockNames.clear),
  /** The data with the previous key. */
  replaced: join(directory, lockNames.clear, lockNames.encrypted),
})

/** Whether the encrypted copy has become the valid one. The directory must not be mounted yet. */
export function isCommitted(directory: string): boolean {
  const { encrypted, clear } = pathsIn(directory)
  return existsSync(encrypted) || (existsSync(clear) && readdirSync(clear).length > 0)
}

/** Removes a copy that is not committed. */
export async function discardCopy(directory: string): Promise<void> {
  if (isCommitted(directory)) throw new Error(`the encrypted copy in ${directory} is in use and must not be removed`)
  const { partial, clear } = pathsIn(directory)
  for (const path of [clear, partial]) await removeTree(path)
  syncFileSystem(directory)
}

/** Copies, verifies and commits. If it throws and `isCommitted` is false, the original files are untouched. */
export async function encryptCopy(directory: string, key: Uint8Array, progress: Progress): Promise<void> {
  await discardCopy(directory)
  await createCopy(directory, directory, key, progress)
  await switchToCopy(directory, progress)
}

/**
 * Copies the encrypted data of an unmounted directory with another key, and commits. `switchToCopy` and `eraseOriginal` do
 * the rest. `prepare` may change the verified copy.
 */
export async function reencryptCopy(
  directory: string,
  key: Uint8Array,
  progress: Progress,
  prepare: (copy: string) => Promise<void>,
): Promise<void> {
  const { partial, encrypted, clear, replaced } = pathsIn(directory)
  await discardUnfinishedCopy(directory)
  await createCopy(encrypted, directory, key, progress)
  await prepare(partial)
  // This process has mapped its addons, so they must not be overwritten with the other files.
  for (const name of processFolders) await removeTree(join(encrypted, name))
  progress.step('switching to the copy')
  await rename(encrypted, replaced)
  await syncDirectory(clear)
}

/** Removes what `reencryptCopy` wrote, unless it has committed. */
export async function discardUnfinishedCopy(directory: string): Promise<void> {
  const { partial, encrypted, clear } = pathsIn(directory)
  if (!existsSync(encrypted) || !existsSync(partial)) return
  if (existsSync(clear) && readdirSync(clear).length === 0) await removeTree(clear)
  await removeTree(partial)
  syncFileSystem(directory)
}

async function createCopy(source: string, directory: string, key: Uint8Array, progress: Progress): Promise<void> {
  const { signal, step, wipes } = progress
  const { partial, clear } = pathsIn(directory)
  assertUnused(directory)
  await mkdir(partial, { mode: 0o700 })
  encryptDirectory(partial, addKey(directory, key))
  step('copying')
  // Space that the copy reserves without writing it would keep its old content.
  if (!wipes) discardFreeBlocks(directory)
  await new TreeCopy(source, partial, { skipped: notCopied, keepsLabels: true }).run({ signal })
  step('flushing the copy')
  syncFileSystem(directory)
  step('verifying the copy')
  await verifyCopy(source, partial, notCopied, progress)
  assertUnused(directory)
  // Created now, so that mounting needs no free space.
  if (existsSync(join(directory, lockNames.boot))) await mkdir(join(partial, lockNames.boot), { mode: 0o700 })
  await mkdir(clear, { mode: 0o700 })
  syncFileSystem(directory)
}

/** The first rename commits. Completes an interrupted switch, and does nothing after a complete one. */
export async function switchToCopy(directory: string, { step }: Progress): Promise<void> {
  const { partial, encrypted, clear, replaced } = pathsIn(directory)
  if (existsSync(encrypted)) return
  if (!existsSync(partial)) throw new Error(`${partial} is missing: move the files in ${clear} back to ${directory}`)
  // In a rotation, the files beside the encrypted data were not copied.
  const originals = existsSync(replaced) ? [] : readdirSync(directory)
  const names = originals.filter((name) => !notCopied.includes(name) && name !== recordName)
  for (const name of names.sort((a, b) => Number(anchors.includes(b)) - Number(anchors.includes(a)))) {
    step('switching to the copy')
    // An older release that was started in between may have created the name again.
    const target = existsSync(join(clear, name)) ? crypto.randomUUID() : name
    await rename(join(directory, name), join(clear, target))
    await syncDirectory(clear)
  }
  step('switching to the copy')
  await rename(partial, encrypted)
  await syncDirectory(directory)
}

/** Erases the original files after the switch. Returns false if the free blocks were not cleared. */
export async function eraseOriginal(directory: string, progress: Progress): Promise<boolean> {
  const { encrypted, clear } = pathsIn(directory)
  if (!existsSync(clear) || !existsSync(encrypted)) return true
  const { signal, step, wipes } = progress
  step('erasing the original files')
  // With a file in place of this folder, no release can store the keys of a new cluster.
  const guard = join(directory, 'identity')
  if (existsSync(join(directory, lockNames.boot)) && !existsSync(guard)) await writeFile(guard, '', { mode: 0o400 })
  await eraseTree(clear, signal)
  step('clearing free space')
  if (wipes) await wipeFreeSpace(clear, signal, (gigabytes) => step(`clearing free space: ${gigabytes} GiB done`))
  const isCleared = wipes || discardFreeBlocks(directory)
  await removeTree(clear)
  await syncDirectory(directory)
  return isCleared
}
