import type { Client } from '../../../../../api/client/client.ts'
import type { Informer } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { type ReplicatedVolume, replicatedVolumes, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import { keyIdOf, usedKeySets } from '../../../../../mesh/identity/keys/key-sets.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import type { BackupSettings } from '../settings/cluster-settings.ts'
import { localVolumes } from '../shared/volume.ts'
import { revocationsOf, StructureDebounce, structureOf } from './structure.ts'

export interface StructureWatchOptions {
  client: Client
  settings: BackupSettings
  liveKeyring: LiveKeyring
  /** The keys of all nodes, including edge nodes, and the names of the awaited ones. */
  nodes(): string[]
  /** The revoked user names and certificates. */
  revoked(): string[]
  /** This node's place in the order of the members, from 0. */
  rank(): number
  hasSnapshot(): boolean
  /** Takes a snapshot that does not count towards `keep`, and calls `recording` for it. */
  take(): Promise<unknown>
  clock: Pick<Clock, 'monotonicMs'>
  log: Logger
}

/** How long a node waits for each earlier member, which may be down. */
const takeoverMs = 30_000

/**
 * Takes a snapshot when the cluster's structure differs from that of the newest snapshot. It compares states, so no feature
 * reports its changes, and a change is not forgotten in a restart. Without a difference it has no timer.
 */
export class StructureWatch {
  readonly reconciler: Reconciler
  readonly #options: StructureWatchOptions
  readonly #debounce = new StructureDebounce()
  readonly #volumes: Informer<PersistentVolume>
  readonly #claims: Informer<PersistentVolumeClaim>
  #replicated: Informer<ReplicatedVolume> | undefined

  constructor(options: StructureWatchOptions) {
    this.#options = options
    this.reconciler = new Reconciler({
      reconcile: () => this.#reconcile(),
      failed: ({ message }) =>
        options.log.info('no snapshot was taken after a change; trying again', { error: message }),
      retry: { firstMs: 30_000, maxMs: 600_000 },
      delaysWakeAfterFailure: true,
      cooldownMs: () => 1000,
    })
    this.#volumes = this.#watch(persistentvolumes)
    this.#claims = this.#watch(persistentvolumeclaims)
  }

  stop(): void {
    for (const informer of [this.#volumes, this.#claims, this.#replicated]) informer?.stop()
  }

  /** Call it before any snapshot is taken, and call the result afterwards. */
  recording(): () => Promise<void> {
    const { settings, revoked, log } = this.#options
    const [structure, revocations] = [this.#structure(), revocationsOf(revoked())]
    return async () => {
      if (this.#recorded === structure + revocations) return
      // The only consequence of a failure is another snapshot.
      await settings.record({ structure, revocations }).catch(({ message }: Error) => {
        log.info('the snapshot was not recorded', { error: message })
      })
    }
  }

  async #reconcile(): Promise<Requeue> {
    const { settings, clock, rank, take, hasSnapshot, revoked } = this.#options
    await Promise.all([this.#volumes.synced(), this.#claims.synced()])
    const recorded = this.#recorded
    if (settings.schedule.everyMs === undefined) return undefined
    // A new cluster waits for its first scheduled snapshot.
    if (recorded === undefined && !hasSnapshot()) return undefined
    const structure = this.#structure() + revocationsOf(revoked())
    const untilMs = this.#debounce.untilDueMs(structure, recorded, clock.monotonicMs())
    if (untilMs === undefined) return undefined
    if (untilMs + rank() * takeoverMs > 0) return untilMs + rank() * takeoverMs
    await take()
    this.#debounce.taken(structure, clock.monotonicMs())
    return 0
  }

  get #recorded(): string | undefined {
    const { structure, revocations = '' } = this.#options.settings.state
    return structure && structure + revocations
  }

  #structure(): string {
    const { settings, liveKeyring, nodes } = this.#options
    const active = usedKeySets(liveKeyring.current).at(-1)!
    const all = this.#volumes.list()
    // An informer would poll for as long as the kind is not installed.
    if (all.some(({ spec }) => spec?.csi?.driver === volumeDriver)) this.#replicated ??= this.#watch(replicatedVolumes)
    return structureOf({
      nodes: nodes(),
      // An added recovery key opens no earlier snapshot.
      keyId: active.isRecoveryKeyAdded ? `${keyIdOf(active)} ${active.recoveryPublicKey}` : keyIdOf(active),
      settings: [settings.versions, [...settings.all.keys()]],
      volumes: localVolumes(
        all,
        (key) => this.#claims.get(key),
        (name) => this.#replicated?.get(name),
      ),
    })
  }

  #watch<T extends KubernetesObject>(ref: ResourceRef<T>): Informer<T> {
    const informer = createInformer(this.#options.client, ref, { log: this.#options.log })
    const wake = () => this.reconciler.wake()
    informer.addHandler({ added: wake, updated: wake, deleted: wake, metadataOnly: true })
    return informer
  }
}
