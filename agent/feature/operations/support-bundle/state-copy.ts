/**
 * Reads the state without the agent. Opening the node's own log would repair it, and its lock would keep the service from starting,
 * so this module opens a temporary copy.
 */

import { Database } from 'bun:sqlite'
import { constants, existsSync } from 'node:fs'
import { cp, mkdir, readdir, readFile, stat, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { tryLockDirectory } from '../../../../mesh/concurrency/directory-lock.ts'
import { parseKeyring } from '../../../../mesh/identity/keyring.ts'
import { assertStateIsHere } from '../../../../mesh/log/open-member-log.ts'
import { openStoredLog } from '../../../../mesh/log/stored-log.ts'
import { silentLogger as logger } from '../../../../mesh/logger/logger.ts'
import { logIdentity } from '../../../../mesh/node/log-identity.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { LocalState } from '../../../../mesh/store/replicated/local-state.ts'
import { ReplicatedStore } from '../../../../mesh/store/replicated/replicated.ts'
import type { Entry } from '../../../../mesh/store/store.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { statePrefixes } from './rpc.ts'

/** This much stays free beside the copy, so that an agent that starts meanwhile can write. */
const spareBytes = 256 * 1024 * 1024

/** All entries that a bundle needs, including those that are only in the Raft log. Throws if the state cannot be read whole. */
export async function readStateCopy(directory: DataDirectory): Promise<Entry[]> {
  const { operationsLog, view, stateCopy } = directory
  const keyring = parseKeyring(directory.keyring, await readFile(directory.keyring, 'utf8'))
  const identity = logIdentity(await Bun.file(directory.nodeKey).json(), keyring)
  await removeStateCopy(directory)
  await mkdir(stateCopy, { recursive: true, mode: 0o700 })
  using lock = tryLockDirectory(stateCopy)
  if (lock === undefined) throw new Error('another support bundle is being collected; try again in a minute')
  await using cleanup = new AsyncDisposableStack()
  cleanup.defer(() => new OwnDirectory(dirname(stateCopy)).remove(stateCopy))

  const suffixes = ['', '-wal'].filter((suffix) => existsSync(view + suffix))
  const logFiles = (await readdir(operationsLog, { recursive: true })).map((name) => join(operationsLog, name))
  await assertSpaceFor([...suffixes.map((suffix) => view + suffix), ...logFiles], stateCopy)
  const viewFile = join(stateCopy, 'view.sqlite')
  const options = { ...identity, directory: join(stateCopy, 'operations'), logger }
  const how = { recursive: true, dereference: true, mode: constants.COPYFILE_FICLONE }
  // The view comes first, so that the log is not behind it if an agent is writing.
  if (existsSync(`${view}-shm`)) copyOpenView(view, viewFile)
  else for (const suffix of suffixes) await cp(view + suffix, viewFile + suffix, how)
  await cp(operationsLog, options.directory, how)

  await assertStateIsHere({ ...options, isFounder: true, state: new LocalState(viewFile, logger) })
  const log = cleanup.adopt(await openStoredLog(options), (opened) => opened.close())
  const store = await ReplicatedStore.open({ log, viewFile, clock: systemClock, logger })
  cleanup.defer(() => store.close())
  if (store.revision === 0) throw new Error('this node has no cluster state')
  const listings = await Promise.all(statePrefixes.map((prefix) => store.list(prefix)))
  return listings.flatMap(({ entries }) => entries)
}

/** This may run in the agent. Closing the file outside SQLite would release all locks that the process holds on it. */
function copyOpenView(view: string, copy: string): void {
  using database = new Database(view, { readonly: true })
  database.run('PRAGMA busy_timeout=5000')
  database.run('VACUUM INTO ?', [copy])
}

/** Removes the copy of a command that was interrupted. A copy that is in use stays. */
export async function removeStateCopy({ stateCopy }: DataDirectory): Promise<void> {
  using lock = existsSync(stateCopy) ? tryLockDirectory(stateCopy) : undefined
  if (lock) await new OwnDirectory(dirname(stateCopy)).remove(stateCopy)
}

async function assertSpaceFor(files: readonly string[], folder: string): Promise<void> {
  let neededBytes = spareBytes
  for (const file of files) neededBytes += (await stat(file)).size
  const { bavail, bsize } = await statfs(folder)
  if (bavail * bsize < neededBytes)
    throw new Error(`reading the state without the agent needs ${Math.ceil(neededBytes / 1e6)} MB of free disk space`)
}
