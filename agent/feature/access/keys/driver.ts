import type { KeySet } from '../../../../mesh/identity/keyring.ts'
import { keySets, newestKeyNumber } from '../../../../mesh/identity/keys/key-sets.ts'
import { extendKeySets } from '../../../../mesh/identity/keys/next-keyring.ts'
import type { Rotation } from '../../../../mesh/identity/keys/rotation-record.ts'
import { sealKeys } from '../../../../mesh/identity/keys/sealed-keys.ts'
import { encodeRecord, stateKeys } from '../../../../mesh/identity/member.ts'
import type { Change } from '../../../../mesh/store/store.ts'
import { Reconciler, type Requeue } from '../../../framework/reconciler.ts'
import { takeExtraBackup } from '../../data/backup/index.ts'
import type { Needs } from './needs.ts'
import { oldKeyUsers } from './old-key-users.ts'
import { nextStep, type RotationFacts } from './plan.ts'
import { hasConfirmed, quarantine, revokeJoinTokens, rotationOf, sealedKeysOf, writeRotation } from './records.ts'

/** Takes a rotation through its phases during one term. Each step is one transaction, so any leader can continue. */
export class RotationDriver {
  readonly #node: Needs
  readonly #reconciler: Reconciler
  readonly #unwatch: () => void
  #phase = { id: '', seenMs: 0, nextUseCheckMs: 0 }

  constructor(node: Needs) {
    this.#node = node
    this.#reconciler = new Reconciler({
      reconcile: () => this.#reconcile(),
      failed: ({ message }) => node.log.warn('a step of the key rotation failed; trying again', { error: message }),
      retry: { firstMs: 500, maxMs: 10_000 },
    })
    const wake = () => rotationOf(node.cluster.membership) && this.#reconciler.wake()
    this.#unwatch = node.cluster.membership.onChange(wake)
    wake()
  }

  async stop(): Promise<void> {
    this.#unwatch()
    // Not awaited, because without quorum a write takes seconds to fail. Preconditions make a late write harmless.
    void this.#reconciler.stop()
  }

  async #reconcile(): Promise<Requeue> {
    const { cluster, mesh, liveKeyring } = this.#node
    const { membership } = cluster
    const rotation = rotationOf(membership)
    // A removed or quarantined leader is about to hand over.
    if (rotation === undefined || !membership.admitted.some(({ key }) => key === mesh.links.self)) return
    const step = nextStep(this.#facts(rotation))
    switch (step.kind) {
      case 'wait':
        return step.forMs
      case 'quarantine':
        return this.#write(rotation, {}, () => step.keys.map((key) => quarantine(key, step.reason)))
      case 'create':
        return this.#create(rotation)
      case 'reseal':
        if (newestKeyNumber(liveKeyring.current) !== rotation.number) throw new Error('this node lacks the new keys')
        return this.#write(rotation, {}, () => [this.#sealed(keySets(liveKeyring.current))])
      case 'switch':
        return this.#switch(rotation)
      case 'retire':
        return this.#retire(rotation)
      case 'retire-if-unused':
        return this.#retireIfUnused(rotation)
    }
  }

  #facts(rotation: Rotation): RotationFacts {
    const { clock, consensus, links } = this.#node.mesh
    const { membership } = this.#node.cluster
    const id = `${rotation.number} ${rotation.phase}`
    if (id !== this.#phase.id) this.#phase = { id, seenMs: clock.monotonicMs(), nextUseCheckMs: 0 }
    const [sealed, gone] = [sealedKeysOf(membership), new Set(membership.gone)]
    const nodes = membership.nodes
      .filter(({ key }) => !membership.isQuarantined(key))
      .map((node) => ({
        ...node,
        isGone: gone.has(node.key),
        hasConfirmed: node.key === links.self || hasConfirmed(membership, node.key, rotation),
        hasEnvelope: sealed?.envelopes[node.key] !== undefined,
      }))
    const times = { phaseAgeMs: clock.monotonicMs() - this.#phase.seenMs, nowMs: clock.nowMs() }
    return { rotation, nodes, participants: consensus.participants, sealedNumber: sealed?.number, ...times }
  }

  async #create(rotation: Rotation): Promise<void> {
    const { cluster, liveKeyring, mesh, userCertificates } = this.#node
    if (rotation.exposure) {
      await userCertificates.requireRecorded()
      await userCertificates.suspendRecordedSince(rotation.exposure.sinceMs, rotation.exposure.keptCertificate)
    }
    const sets = await extendKeySets(liveKeyring.current, rotation, mesh.clock.nowMs())
    await this.#write(rotation, { phase: 'spread' }, () => {
      // A node may have joined in the meantime, or another leader may have created the set.
      if (nextStep(this.#facts(rotation)).kind !== 'create') throw new Error('the cluster changed during the step')
      return [this.#sealed(sets), ...(rotation.exposure ? revokeJoinTokens(cluster.membership) : [])]
    })
  }

  async #switch(rotation: Rotation): Promise<void> {
    const { cluster, mesh, running, log } = this.#node
    const switched = { phase: 'switched', active: rotation.number, switchedMs: mesh.clock.nowMs() } as const
    await this.#write(rotation, switched, () => revokeJoinTokens(cluster.membership))
    // Earlier snapshots lack the keys of new volume backups, and a new recovery key opens none of them.
    takeExtraBackup(running.admin).catch(({ message }: Error) => {
      log.warn('no backup with the new keys was taken: run skein backup take', { error: message })
    })
  }

  async #retireIfUnused(rotation: Rotation): Promise<Requeue> {
    const { clock } = this.#node.mesh
    if (clock.monotonicMs() >= this.#phase.nextUseCheckMs) {
      if ((await oldKeyUsers(this.#node, rotation)).length === 0) return this.#retire(rotation)
      const overdueMs = clock.nowMs() - rotation.switchedMs!
      this.#phase.nextUseCheckMs = clock.monotonicMs() + Math.min(Math.max(overdueMs / 10, 5000), 3600_000)
    }
    return this.#phase.nextUseCheckMs - clock.monotonicMs()
  }

  async #retire(rotation: Rotation): Promise<void> {
    const { userCertificates, mesh } = this.#node
    await userCertificates.requireRecorded()
    await this.#write(rotation, { phase: 'complete', acceptedFrom: rotation.number, completedMs: mesh.clock.nowMs() })
  }

  #sealed(sets: readonly KeySet[]): Change {
    const members = this.#node.cluster.membership.admitted.map(({ key }) => key)
    return { key: stateKeys.sealedKeys, value: encodeRecord(sealKeys(sets, members)) }
  }

  /** The write wakes the reconciler for the next step. */
  async #write(rotation: Rotation, changes: Partial<Rotation>, others?: () => Change[]): Promise<void> {
    await writeRotation(this.#node.cluster.membership, rotation, { ...rotation, ...changes }, others)
  }
}
