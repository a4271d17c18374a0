/** Connects the rollout and the reboots to a running node. */

import type { Client } from '../../../../api/client/client.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { resourcePrefix } from '../../../../api/resource/cache/key.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { MetricSample } from '../../../../api/server/metrics.ts'
import type { Keyring } from '../../../../mesh/identity/keyring.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { hasOwnConfigDirectory } from '../../../config/location.ts'
import type { RunningNode } from '../../../framework/feature.ts'
import { counter, gauge } from '../../../framework/metrics.ts'
import { Reconciler, type Requeue } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import { takeSnapshot } from '../../data/backup/index.ts'
import { standbyObstacle } from '../../sites/sites/index.ts'
import { configMapIn, rebootLockName } from './model/settings.ts'
import { rebootFailed, upgradeBlocked, upgradeFailed, upgradeIncomplete } from './model/warnings.ts'
import { isRollback, releaseIdOf } from './plan/goal.ts'
import { thisHost } from './reboot/host.ts'
import { rebootFailure } from './reboot/lock.ts'
import { Rebooter } from './reboot/rebooter.ts'
import { confirmLevel } from './rollout/confirmation.ts'
import { type Context, membersOf, nodeFacts, upgradeIn } from './rollout/context.ts'
import { leadRollout } from './rollout/leader.ts'
import { type ThisNode, upgraderOptionsOf } from './rollout/this-node.ts'
import { Upgrader } from './rollout/upgrader.ts'
import type { SignedManifest, Upgrade } from './shared/kind.ts'
import { isOnTrial } from './switch/process.ts'
import { FileServer } from './transfer/delta.ts'

export interface Needs extends ThisNode {
  assignment: NodeAssignment
  keyring: Keyring
  liveKeyring: LiveKeyring
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  running: RunningNode
  migrateObjects(): void
  log: Logger
}

const levelRecheckMs = 10_000

export class UpgradeService {
  readonly context: Context
  readonly files: FileServer
  readonly #node: Needs
  readonly #upgrader: Upgrader
  readonly #upgrading: Reconciler | undefined
  readonly #rebooting: Reconciler | undefined
  readonly #rebooter: Rebooter | undefined
  readonly #unlisten: () => void
  #leading: Reconciler | undefined
  #seenSpec = ''

  constructor(node: Needs, client: Client) {
    const { mesh, localApi, directory } = node
    this.#node = node
    this.files = new FileServer(directory.upgrade)
    this.context = {
      self: node.assignment.nodeName,
      client,
      logGeneration: node.keyring.operations.generation,
      view: localApi.registry.view(),
      members: () => membersOf(node),
      standbyObstacle: (ignoresWorkloads) =>
        standbyObstacle(this.context.self, this.context.view, node.running.admin, ignoresWorkloads),
      health: () => node.running.status(),
      nowMs: () => mesh.consensus.clock.nowMs(),
      log: node.log.child('upgrade'),
    }
    this.#upgrader = new Upgrader({
      ...this.context,
      ...upgraderOptionsOf(node),
      holdLevel(level) {
        mesh.consensus.heldLevel = level
      },
    })
    this.#unlisten = localApi.registry.cache.of(resourcePrefix(nodes)).listen(() => {
      if (this.#leading && this.upgrade) this.#leading.wakeAfter(1000)
    })
    // During a trial, the supervisor owns the node's upgrade state.
    if (isOnTrial) return
    this.#upgrading = this.#reconciler('upgrade', () => this.#upgrader.reconcile())
    // A node with a configuration directory of its own shares its machine, so it must not reboot it.
    if (hasOwnConfigDirectory()) return
    const rebooter = new Rebooter(this.context, thisHost)
    this.#rebooter = rebooter
    this.#rebooting = this.#reconciler('reboot', () => rebooter.reconcile(), 30_000)
  }

  get upgrade(): Upgrade | undefined {
    return upgradeIn(this.context.view)
  }

  #reconciler(task: string, reconcile: () => Promise<Requeue>, maxMs = 10 * 60_000): Reconciler {
    return new Reconciler({
      reconcile: () =>
        reconcile().catch((error) => {
          if (isReason(error, 'Conflict') || isReason(error, 'AlreadyExists')) return 1000
          throw error
        }),
      failed: ({ message }) => this.context.log.warn('a step failed; trying again', { task, error: message }),
      retry: { firstMs: 2000, maxMs },
      // The report of a failure is itself a change, which would start the next attempt at once.
      delaysWakeAfterFailure: true,
    })
  }

  /** Takes the client of this node's term as leader, or undefined when that has ended. */
  lead(client: Client | undefined): void {
    void this.#leading?.stop()
    const { running, cluster, mesh } = this.#node
    const take = () =>
      takeSnapshot({ ...this.#node, admin: running.admin, store: cluster.store, clock: mesh.consensus.clock })
    const rollOut = client && leadRollout({ ...this.context, client }, take)
    const reconcile = async (): Promise<Requeue> => (await rollOut?.()) ?? this.#finishConfirmation()
    this.#leading = rollOut && this.#reconciler('rollout', reconcile, 60_000)
    this.#leading?.wake()
  }

  /** Raises the level after a confirmed rollout, once every online node has given up its previous executable. */
  async #finishConfirmation(): Promise<Requeue> {
    if (this.#node.cluster.levels.isConfirmed || !(await this.isFinal())) return undefined
    return (await confirmLevel(this.#node)).length > 0 ? levelRecheckMs : undefined
  }

  wake(): void {
    for (const reconciler of [this.#upgrading, this.#rebooting, this.#leading]) reconciler?.wake()
    // An administrator's change does not wait for a back-off.
    const spec = `${this.upgrade?.metadata.uid}/${this.upgrade?.metadata.generation}`
    if (spec !== this.#seenSpec) void this.#upgrading?.runNow()
    this.#seenSpec = spec
  }

  /** Does not wait for a step, which may be waiting for a peer. Every step may be interrupted. */
  stop(): void {
    this.#unlisten()
    for (const reconciler of [this.#upgrading, this.#rebooting, this.#leading]) void reconciler?.stop()
  }

  isFinal(): Promise<boolean> {
    return this.#upgrader.isFinal()
  }

  finishedRelease(): SignedManifest | undefined {
    const { upgrade } = this
    if (!upgrade?.status?.upgradedAt || upgrade.status.release !== releaseIdOf(upgrade.spec) || isRollback(upgrade))
      return undefined
    return { manifest: upgrade.spec.manifest, signature: upgrade.spec.signature }
  }

  warnings(): Warning[] {
    const { view, self, nowMs } = this.context
    const { phase, message = '', nodes = {}, goal } = this.upgrade?.status ?? {}
    const lock = configMapIn(view, rebootLockName)?.data ?? {}
    const failure = rebootFailure(lock, nowMs())
    return [
      ...(phase === 'Failed' ? [upgradeFailed(message)] : []),
      ...(nodes[self]?.phase === 'Blocked' ? [upgradeBlocked(nodes[self].message)] : []),
      ...Object.entries(nodes)
        .filter(([, report]) => report.phase === 'Manual' && report.goal === goal && phase !== 'Aborted')
        .map(([name, report]) => upgradeIncomplete(name, report.message)),
      ...(this.#rebooter?.warnings() ?? []),
      ...(failure ? [rebootFailed(lock.node ?? '', failure)] : []),
    ]
  }

  metrics(): MetricSample[] {
    const { upgrade } = this
    if (upgrade === undefined) return []
    const { phase = 'Progressing', version = '' } = upgrade.status ?? {}
    const remaining = nodeFacts(this.context, upgrade).filter((node) => node.phase !== 'Done').length
    return [
      gauge('skein_upgrade_info', 'The version and phase of the Upgrade. Always 1.', 1, { version, phase }),
      gauge('skein_upgrade_nodes_remaining', 'Nodes that the upgrade or rollback has not reached yet.', remaining),
      counter(
        'skein_upgrade_received_bytes_total',
        'Bytes of executables that this node has downloaded.',
        this.#upgrader.fetcher.receivedBytes,
      ),
    ]
  }
}
