import { RateLimit } from '../../../../../mesh/concurrency/rate-limit.ts'
import type { Address } from '../destination/address.ts'
import { confirmedKeep } from '../settings/stored.ts'
import { Backups } from './backups.ts'
import type { BackupContext, EngineParts } from './context.ts'
import { type Disk, LocalDisk } from './disk/disk.ts'
import { openWorkspace } from './disk/workspace.ts'
import { edgeDisk } from './edge/edge-disk.ts'
import { isEdge } from './node-facts.ts'
import { Restic } from './restic/restic.ts'
import { Restores } from './restores.ts'
import { storeName } from './store/announcement.ts'
import { sharedConnection } from './store/connection.ts'
import { LocalStore } from './store/local-store.ts'
import { Passwords } from './store/passwords.ts'
import { Stores } from './store/stores.ts'

/** The parts that move data. A node loads them at first use. */
export interface Engine {
  context: BackupContext
  stores: Stores
  passwords: Passwords
  disks: EngineParts['disks']
  backups: Backups
  restores: Restores
}

export async function openEngine(context: BackupContext): Promise<Engine> {
  const { snapshots, client } = context
  const program = await openWorkspace(context)
  const passwords = new Passwords(context.liveKeyring)
  const readKeep = () => confirmedKeep(client)
  const everyMs = (): number | undefined => snapshots.status()?.everyMs
  const restic = new Restic({
    ...context,
    program,
    password: (keyId) => passwords.of(keyId),
  })
  const shared = {
    ...context,
    restic,
    passwords,
    readKeep,
    everyMs,
    limit: new RateLimit(() => context.settings().rate),
  }
  const open = (address: Address) => {
    const use = sharedConnection(address, snapshots.credentialsFile, context.runTransfer)
    return new LocalStore({ ...shared, name: storeName(address, context.nodeName), use })
  }
  let opened = new Map<string, LocalStore>()
  const own = () => {
    opened = new Map(snapshots.destinations.map((one) => [one.text, opened.get(one.text) ?? open(one)]))
    return [...opened.values()]
  }
  const stores = new Stores({ ...shared, own })
  const local = new LocalDisk(shared)
  const disks = {
    of(node: string): Disk {
      if (node === context.nodeName) return local
      if (!isEdge(context, node)) throw new Error(`the volume is on ${node}, which is not a member of the cluster`)
      return edgeDisk(shared, context.nodes().find(({ name }) => name === node)!)
    },
  }
  const parts = { ...shared, stores, disks }
  return { context, stores, passwords, disks, backups: new Backups(parts), restores: new Restores(parts) }
}
