import { existsSync } from 'node:fs'
import { copyFile, cp, lstat, readdir, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { type Keyring, writeKeyring } from '../../../mesh/identity/keyring.ts'
import {
  createPrivateDirectory,
  readPrivateFile,
  syncDirectory,
  writePrivateFile,
} from '../../../mesh/identity/private-file.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import { type NodeAssignment, writeAssignment } from '../assignment/node-assignment.ts'

/** What a node begins a new generation of its cluster with, beside the state. */
export interface NextGeneration {
  keyring: Keyring
  assignment: NodeAssignment
}

/** The content of `life.json`. Its keys are part of the data directory's format. */
interface LifeFile {
  format: 1
  keyring: Keyring
  place: NodeAssignment
  /** Name of the folder that takes what is replaced. */
  before: string
}

/** Of states that were replaced: older ones go. */
const keptStates = 2

/** Beside the view: `next.new` while it is made, `next` once it is whole, `before` with what was replaced. */
function placesOf({ view }: DataDirectory) {
  const below = (...names: string[]) => join(dirname(view), ...names)
  return { making: below('next.new'), next: below('next'), before: below('before') }
}

/**
 * Makes the state that this node is to have from now on beside the present one, which stays as it is: `makeView` writes the view's
 * file. Once this resolves, `activateNextState` puts it in its place, now or at the next start.
 */
export async function prepareNextState(
  directory: DataDirectory,
  { keyring, assignment }: NextGeneration,
  makeView: (viewFile: string) => Promise<unknown>,
): Promise<void> {
  const { making, next } = placesOf(directory)
  const own = new OwnDirectory(directory.root)
  // Left by one that was cut short.
  await own.remove(making)
  await createPrivateDirectory(making)
  try {
    await makeView(join(making, basename(directory.view)))
    const file: LifeFile = {
      format: 1,
      keyring,
      place: assignment,
      before: new Date().toISOString().replace(/[:.]/g, '-'),
    }
    await writePrivateFile(join(making, 'life.json'), `${JSON.stringify(file)}\n`)
  } catch (error) {
    await own.remove(making)
    throw error
  }
  await rename(making, next)
  await syncDirectory(dirname(next))
}

/**
 * Puts a state that `prepareNextState` finished in the place of the present one, which is kept in a folder that the log names. Goes on
 * where it was interrupted. Undefined when there is none.
 */
export async function activateNextState(directory: DataDirectory, logger: Logger): Promise<NextGeneration | undefined> {
  const { next, before } = placesOf(directory)
  const text = await readPrivateFile(join(next, 'life.json'))
  if (text === undefined) return undefined
  const { format, keyring, place: assignment, before: name } = JSON.parse(text) as LifeFile
  if (format !== 1) throw new Error(`${next} has format ${format}, this build knows 1: upgrade this node`)
  const kept = join(before, name)
  const view = join(next, basename(directory.view))
  // With the view in its place all that was here before is out of the way.
  if (existsSync(view)) {
    await setAside(directory, kept)
    await rename(view, directory.view)
    await syncDirectory(dirname(directory.view))
  }
  await writeAssignment(directory.assignment, assignment)
  await writeKeyring(directory.keyring, keyring)
  await writePrivateFile(directory.snapshotDue, '')
  // An order to recover, and peers, were for what is replaced.
  for (const path of [directory.peers, `${directory.recoveryOrder}.image`, directory.recoveryOrder])
    await rm(path, { force: true })
  const own = new OwnDirectory(directory.root)
  await own.remove(next)
  if (existsSync(kept))
    logger.warn('what this node had before is kept: remove it when it is no longer needed', { kept })
  for (const old of (await readdir(before).catch(() => [])).sort().slice(0, -keptStates))
    await own.remove(join(before, old))
  return { keyring, assignment }
}

/** Log and view move, keys and place are copied: a node without them would begin another cluster. */
async function setAside({ operationsLog, view, keyring, assignment }: DataDirectory, kept: string): Promise<void> {
  const old = [operationsLog, view, `${view}-wal`, `${view}-shm`].filter((path) => existsSync(path))
  if (old.length === 0) return
  await createPrivateDirectory(kept)
  for (const path of [keyring, assignment]) if (existsSync(path)) await copyFile(path, join(kept, basename(path)))
  for (const path of old) await move(path, join(kept, basename(path)))
  await syncDirectory(kept)
}

/** A folder that is a link, or on a disk of its own, stays where it is: what it holds moves. */
async function move(from: string, to: string): Promise<void> {
  const isLinkedFolder = (await lstat(from)).isSymbolicLink() && (await stat(from)).isDirectory()
  const code = isLinkedFolder ? 'EXDEV' : await rename(from, to).then(() => '', codeOf)
  if (code === '') return
  const held = new OwnDirectory(from)
  const part = `${to}.part`
  if (!existsSync(to)) {
    await cp(held.path, part, { recursive: true, force: true })
    for (const entry of await readdir(part, { recursive: true })) await syncDirectory(join(part, entry))
    await rename(part, to)
    await syncDirectory(dirname(to))
  }
  const names = (await readdir(held.path)).filter((name) => name !== 'lost+found')
  for (const name of names) await held.remove(join(held.path, name))
}

function codeOf(error: NodeJS.ErrnoException): string {
  if (error.code === 'EBUSY' || error.code === 'EXDEV') return error.code
  throw error
}
