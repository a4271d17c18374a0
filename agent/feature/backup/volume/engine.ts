import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { RateLimit } from '../../../../mesh/concurrency/rate-limit.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { unpackRestic } from '../../../payload/restic-program.ts'
import type { Address } from '../destination/address.ts'
import { parseSchedule } from '../scheduled/settings.ts'
import { confirmedSchedule } from '../settings/stored.ts'
import { Backups } from './backups.ts'
import { releaseRecorded } from './capture/hooks.ts'
import type { BackupContext } from './context.ts'
import { Restic } from './restic/restic.ts'
import { Restores } from './restores.ts'
import { storeName } from './store/announcement.ts'
import { sharedConnection } from './store/connection.ts'
import { LocalStore } from './store/local-store.ts'
import { resticPassword } from './store/passwords.ts'
import { Stores } from './store/stores.ts'

/** The parts that move data. A node loads them at first use. */
export interface Engine {
  context: BackupContext
  stores: Stores
  backups: Backups
  restores: Restores
}

/** First cleans up after an agent that was killed during a backup or restore. */
export async function openEngine(context: BackupContext): Promise<Engine> {
  const { directory, socketDirectory, storage, snapshots, payload, client, log } = context
  for (const error of await releaseRecorded(context.releaseFile, context.exec)) {
    log.warn('a pod was not released after an interrupted backup', { error })
  }
  await mkdir(directory, { recursive: true, mode: 0o700 })
  for (const left of [socketDirectory, join(directory, 'spool'), join(storage, '.restore')]) {
    await new OwnDirectory(dirname(left)).remove(left)
  }
  await mkdir(socketDirectory, { mode: 0o700 })
  let unpacked: Promise<string> | undefined
  const program = () => {
    if (!payload) throw new Error('this executable was built without its payload, so it has no restic')
    unpacked ??= unpackRestic(payload, join(directory, 'program')).catch((error) => {
      unpacked = undefined
      throw error
    })
    return unpacked
  }
  const readKeep = async () => parseSchedule(await confirmedSchedule(client)).keep
  const restic = new Restic({
    ...context,
    program,
    password: (keyId) => resticPassword(context.liveKeyring.current, keyId),
  })
  const shared = { ...context, restic, limit: new RateLimit(() => context.settings().rate) }
  const open = (address: Address) => {
    const use = sharedConnection(address, snapshots.credentialsFile, context.runTransfer)
    return new LocalStore({ ...shared, name: storeName(address, context.nodeName), use, readKeep })
  }
  let opened = new Map<string, LocalStore>()
  const own = () => {
    opened = new Map(snapshots.destinations.map((one) => [one.text, opened.get(one.text) ?? open(one)]))
    return [...opened.values()]
  }
  const stores = new Stores({ ...shared, own })
  return { context, stores, backups: new Backups({ ...shared, stores }), restores: new Restores({ ...shared, stores }) }
}
