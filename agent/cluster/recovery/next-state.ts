import { existsSync } from 'node:fs'
import { copyFile, cp, lstat, readdir, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { syncDirectory } from '../../../mesh/file/atomic-file.ts'
import { type Keyring, writeKeyring } from '../../../mesh/identity/keyring.ts'
import { retireExposedKeys } from '../../../mesh/identity/keys/next-keyring.ts'
import { createPrivateDirectory, readPrivateFile, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import type { PeerAddresses, PeerKey } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { maxRendezvous, writeKnownPeers } from '../../../mesh/node/known-peers.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import { type NodeAssignment, writeAssignment } from '../assignment/node-assignment.ts'

/** The keys and assignment with which a node starts a new generation of its cluster, after a restore or recovery. */
export interface NextGeneration {
  keyring: Keyring
  assignment: NodeAssignment
}

/** The content of `life.json`. Its keys are part of the data directory's format. */
interface LifeFile {
  format: 1
  keyring: Keyring
  place: NodeAssignment
  /** The name of the folder to which the replaced state is moved. */
  before: string
}

/** A start without a state, which the node then fetches from its peers. What is absent here stays as it is. */
export interface EmptyState {
  assignment?: NodeAssignment
  keyring?: Keyring
  /** The text of an edge node's roster. */
  roster?: string
  peers?: [PeerKey, PeerAddresses][]
  rendezvous?: string[]
  /** Writes a snapshot of the present state, which is kept with the replaced files. */
  saveState?(file: string): Promise<unknown>
}

/** The content of `life.json` for an `EmptyState`. */
interface EmptyLifeFile extends Omit<EmptyState, 'saveState'> {
  format: 2
  before: string
}

const snapshotName = 'state.snapshot'
const folderName = (): string => new Date().toISOString().replace(/[:.]/g, '-')

/** How many replaced states are kept. */
const keptStates = 2

/** Folders beside the database: `next.new` while it is built, `next` once complete, `before` for replaced states. */
function placesOf({ view }: DataDirectory) {
  const below = (...names: string[]) => join(dirname(view), ...names)
  return { making: below('next.new'), next: below('next'), before: below('before') }
}

/**
 * Builds the node's next state beside the current one, which is not changed. `makeView` writes the database file. Once
 * this resolves, `activateNextState` switches to the new state, now or at the next start.
 */
export async function prepareNextState(
  directory: DataDirectory,
  generation: NextGeneration,
  makeView: (viewFile: string) => Promise<{ featureLevel: number }>,
): Promise<void> {
  await prepare(directory, async (making): Promise<LifeFile> => {
    const { featureLevel } = await makeView(join(making, basename(directory.view)))
    // Read only now: building the view can add keys.
    const { keyring, assignment } = generation
    return {
      format: 1,
      // The new state has no record of a running rotation, so no leader would retire them.
      keyring: retireExposedKeys(keyring),
      place: { ...assignment, featureLevel },
      before: folderName(),
    }
  })
}

/** Makes the next start set this node's log and database aside. Volumes and unmerged changes stay in place. */
export function prepareEmptyState(directory: DataDirectory, { saveState, ...state }: EmptyState): Promise<void> {
  return prepare(directory, async (making): Promise<EmptyLifeFile> => {
    await saveState?.(join(making, snapshotName))
    return { format: 2, ...state, before: folderName() }
  })
}

/** The newest snapshot that `EmptyState.saveState` wrote, while it is kept. */
export async function keptSnapshot(directory: DataDirectory): Promise<{ file: string; savedMs: number } | undefined> {
  const { before } = placesOf(directory)
  const files = (await readdir(before).catch(() => [])).sort().map((name) => join(before, name, snapshotName))
  const file = files.findLast((path) => existsSync(path))
  return file === undefined ? undefined : { file, savedMs: (await stat(file)).mtimeMs }
}

async function prepare(directory: DataDirectory, build: (folder: string) => Promise<object>): Promise<void> {
  const { making, next } = placesOf(directory)
  const own = new OwnDirectory(directory.root)
  // An interrupted attempt may have left it.
  await own.remove(making)
  await createPrivateDirectory(making)
  try {
    await writePrivateFile(join(making, 'life.json'), `${JSON.stringify(await build(making))}\n`)
  } catch (error) {
    await own.remove(making)
    throw error
  }
  await rename(making, next)
  await syncDirectory(dirname(next))
}

/**
 * Switches to the state that was prepared, and returns it if it is a new generation. The old state is
 * kept in a folder whose path is logged. Resumes after an interruption.
 */
export async function activateNextState(directory: DataDirectory, logger: Logger): Promise<NextGeneration | undefined> {
  const { next, before } = placesOf(directory)
  const text = await readPrivateFile(join(next, 'life.json'))
  if (text === undefined) return undefined
  const file = JSON.parse(text) as LifeFile | EmptyLifeFile
  const { format } = file
  if (format !== 1 && format !== 2)
    throw new Error(`${next} has format ${format}, this build supports 1 and 2: upgrade this node`)
  const kept = join(before, file.before)
  if (file.format === 1) await activateGeneration(directory, file, kept)
  else await activateEmptyState(directory, file, kept)
  // The recovery request belongs to the replaced state.
  for (const path of [`${directory.recoveryOrder}.image`, directory.recoveryOrder]) await rm(path, { force: true })
  const own = new OwnDirectory(directory.root)
  await own.remove(next)
  if (existsSync(kept))
    logger.warn("this node's previous state is kept: remove it when it is no longer needed", { kept })
  // A state with a snapshot has changes that the cluster lacks, so only a person deletes it.
  const others = (await readdir(before).catch(() => [])).filter((name) => !existsSync(join(before, name, snapshotName)))
  for (const old of others.sort().slice(0, -keptStates)) await own.remove(join(before, old))
  return file.format === 1 ? { keyring: file.keyring, assignment: file.place } : undefined
}

async function activateEmptyState(directory: DataDirectory, file: EmptyLifeFile, kept: string): Promise<void> {
  const { assignment, keyring, roster, peers, rendezvous = [] } = file
  await setAside(directory, kept)
  const snapshot = join(placesOf(directory).next, snapshotName)
  if (existsSync(snapshot)) {
    await createPrivateDirectory(kept)
    await rename(snapshot, join(kept, snapshotName))
    await syncDirectory(kept)
  }
  if (assignment === undefined) return
  await writeAssignment(directory.assignment, assignment)
  if (keyring !== undefined) await writeKeyring(directory.keyring, keyring)
  if (roster !== undefined) await writePrivateFile(directory.roster, roster)
  await writeKnownPeers(directory.peers, { peers: new Map(peers), rendezvous: rendezvous.slice(0, maxRendezvous) })
  // These were derived from the replaced state, or signed with keys that the restored cluster may lack.
  const { apiCache, servingCertificate, kubeconfig, branch } = directory
  for (const path of [apiCache, servingCertificate, kubeconfig, join(branch, 'base')]) await rm(path, { force: true })
}

async function activateGeneration(directory: DataDirectory, file: LifeFile, kept: string): Promise<void> {
  const { keyring, place: assignment } = file
  const view = join(placesOf(directory).next, basename(directory.view))
  // If the new database has already been moved, the old state has been set aside too.
  if (existsSync(view)) {
    await setAside(directory, kept)
    await rename(view, directory.view)
    await syncDirectory(dirname(directory.view))
  }
  await writeAssignment(directory.assignment, assignment)
  await writeKeyring(directory.keyring, keyring)
  await writePrivateFile(directory.snapshotDue, '')
  // A new origin: this disk may be an older copy, and returning members must not refute it.
  for (const path of [directory.peers, directory.ancestry]) await rm(path, { force: true })
}

/** Moves the log and the database. The keyring and assignment are copied, so the node never seems to be new. */
async function setAside({ operationsLog, view, keyring, assignment }: DataDirectory, kept: string): Promise<void> {
  const old = [operationsLog, view, `${view}-wal`, `${view}-shm`].filter((path) => existsSync(path))
  if (old.length === 0) return
  await createPrivateDirectory(kept)
  for (const path of [keyring, assignment]) if (existsSync(path)) await copyFile(path, join(kept, basename(path)))
  for (const path of old) await move(path, join(kept, basename(path)))
  await syncDirectory(kept)
}

/** If the folder is a symbolic link or a mount point, it stays and only its contents are moved. */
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
