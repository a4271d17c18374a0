import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { Store } from '../../../../mesh/store/store.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import {
  type EncryptionSettings,
  EncryptionWriter,
  type Erasure,
  erasureKey,
  readRecord,
  settingsKey,
} from '../../../cluster/encryption/records.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { linkedMembers } from '../../../framework/peer-rpc.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { Eraser } from './erase.ts'
import { Inventory } from './inventory.ts'
import { rewriteSecrets } from './rewrite.ts'
import { type EncryptionStatus, encryptCall, statusCall } from './rpc.ts'
import { encryptionFailing } from './warnings.ts'

interface Needs {
  directory: DataDirectory
  assignment: NodeAssignment
  mesh: Mesh
  cluster: OpenCluster
  log: Logger
}

/** A change of leader fails an attempt or two, which deserves no warning. */
const toleratedFailures = 2

export async function start(node: Needs): Promise<Started> {
  const {
    directory,
    mesh: { consensus, links },
    cluster: { store, cipher },
  } = node
  const log = node.log.child('secrets')
  const writer = new EncryptionWriter(store, node.assignment.nodeName)
  const inventory = new Inventory(cipher.keys.activeNumber)
  const isStopped = (): boolean => reconciler.isStopped
  const leads = () => consensus.leadership.role === 'leader' && !isStopped()
  const eraser = new Eraser({ store, operations: consensus.log, writer, nodeKey: links.self, directory, isStopped })
  let failures = { count: 0, reason: '' }
  const reconciler = new Reconciler({
    async reconcile() {
      const rewriting = { store, cipher, writer, inventory, clock: consensus.clock, mayContinue: leads }
      if (leads() && (await rewriteSecrets(rewriting))) wake()
      else if (!inventory.hasUnencrypted) await eraser.eraseIfDue()
      failures.count = 0
    },
    failed({ message }) {
      failures = { count: failures.count + 1, reason: message }
      log.warn('the encryption of Secrets is not finished; trying again', { error: message })
    },
    retry: { firstMs: 1000, maxMs: 5 * 60_000 },
  })
  const wake = (): void => reconciler.wake()
  const mirror = await inventory.follow(store, wake, log)
  const unsubscribe = cipher.keys.onChange(wake)
  await node.mesh.leadership.follow(async () => wake())
  return {
    runnables: [{ runsOn: 'every-node', reconciler }],
    stop() {
      unsubscribe()
      return mirror.stop()
    },
    warnings: () => (failures.count > toleratedFailures ? [encryptionFailing(failures.reason)] : []),
    metrics() {
      const { earlierKey, unencrypted } = inventory.counts
      return [
        gauge('skein_secrets_unencrypted', 'Secrets that are stored without encryption.', unencrypted),
        gauge('skein_secrets_earlier_key', 'Secrets that wait to be re-encrypted after a key rotation.', earlierKey),
      ]
    },
    admin: [
      handle(statusCall, () => statusOf(node, inventory)),
      handle(encryptCall, async ({ forgetsHistory }) => {
        if (forgetsHistory) await forgetHistory(store, writer)
        return {}
      }),
    ],
  }
}

async function forgetHistory(store: Store, writer: EncryptionWriter): Promise<void> {
  await store.barrier()
  const { record, revision } = (await readRecord<EncryptionSettings>(store, settingsKey))!
  await writer.put('encrypt Secrets', settingsKey, { ...record, forgetsHistory: true }, revision)
}

async function statusOf(
  { mesh, cluster: { store, cipher, membership } }: Needs,
  inventory: Inventory,
): Promise<EncryptionStatus> {
  const settings = (await readRecord<EncryptionSettings>(store, settingsKey))!
  const { completedMs, forgetsHistory } = settings.record
  const state = completedMs === undefined || inventory.outdated.length > 0 ? 'rewriting' : 'enabled'
  const status: EncryptionStatus = { state, key: cipher.keys.activeNumber(), secrets: inventory.counts }
  if (!completedMs) return status
  status.unencryptedUntil = new Date(completedMs).toISOString()
  if (!forgetsHistory) return status
  const linked = linkedMembers({ links: mesh.links, members: () => membership.members }).map(({ key }) => key)
  status.erasure = []
  for (const { key, name: node } of membership.members) {
    const { settingsRevision, leftovers = [] } = (await readRecord<Erasure>(store, erasureKey(key)))?.record ?? {}
    const pending = linked.includes(key) ? 'erasing' : 'offline'
    status.erasure.push({ node, state: settingsRevision === settings.revision ? 'erased' : pending, leftovers })
  }
  return status
}
