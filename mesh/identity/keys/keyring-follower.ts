import type { Clock } from '../../clock/clock.ts'
import type { Logger } from '../../logger/logger.ts'
import type { Entry } from '../../store/store.ts'
import type { Keyring } from '../keyring.ts'
import { decodeRecord, stateKeys } from '../member.ts'
import type { NodeKey } from '../node-key.ts'
import { activeKeyNumber, newestKeyNumber } from './key-sets.ts'
import type { LiveKeyring } from './live-keyring.ts'
import { advanceKeyring, withAddedRecoveryKey } from './next-keyring.ts'
import type { AddedRecoveryKey, Rotation, SealedKeys } from './rotation-record.ts'
import { unsealKeys } from './sealed-keys.ts'

interface FollowerOptions {
  liveKeyring: LiveKeyring
  nodeKey: Pick<NodeKey, 'seed'>
  clock: Pick<Clock, 'nowMs'>
  log: Logger
}

/** Kubernetes' clients read their token file again once a minute. This is the time that they get after a switch. */
export const tokenReloadMs = 120_000
/** A node that learns of a switch this much later was away. */
const lateMs = 30_000

/** Updates the live keyring from the replicated state. The store calls it before any reader sees a later entry. */
export class KeyringFollower {
  readonly prefix = stateKeys.keyring
  readonly #options: FollowerOptions
  #rotation: Rotation | undefined
  #added: AddedRecoveryKey | undefined
  #grace: ReturnType<typeof setTimeout> | undefined

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  changed(read: (key: string) => Pick<Entry, 'value'> | undefined): void {
    const [rotation, sealed] = [read(stateKeys.rotation), read(stateKeys.sealedKeys)]
    const added = read(stateKeys.addedRecoveryKey)
    try {
      this.#added = added && decodeRecord<AddedRecoveryKey>(added.value)
      this.#rotation = rotation && decodeRecord<Rotation>(rotation.value)
      this.#follow(sealed && decodeRecord<SealedKeys>(sealed.value))
    } catch (error) {
      // The store must go on applying entries, because a later rotation repairs this.
      this.#options.log.error('the new cluster keys cannot be read', { error: (error as Error).message })
    }
  }

  stop(): void {
    clearTimeout(this.#grace)
  }

  #follow(sealed?: SealedKeys): void {
    const { liveKeyring } = this.#options
    const rotated = this.#rotated(liveKeyring.current, sealed)
    const next = this.#added ? withAddedRecoveryKey(rotated, this.#added) : rotated
    if (next !== liveKeyring.current) liveKeyring.replace(next)
  }

  #rotated(keyring: Keyring, sealed?: SealedKeys): Keyring {
    const { nodeKey, clock } = this.#options
    const rotation = this.#rotation
    if (rotation === undefined) return keyring
    const sets = sealed && sealed.number > newestKeyNumber(keyring) ? unsealKeys(sealed, nodeKey) : undefined
    // The pods of a node that was away still hold old tokens, so it retires the old keys a little later.
    const isLate = rotation.active > activeKeyNumber(keyring) && clock.nowMs() - (rotation.switchedMs ?? 0) > lateMs
    if (isLate) this.#grace ??= setTimeout(() => this.#endGrace(), tokenReloadMs).unref()
    let { acceptedFrom } = rotation
    if (this.#grace !== undefined) {
      const known = sets ?? keyring.rotation?.sets ?? []
      acceptedFrom = known.findLast((set) => set.followsExposure && set.number <= acceptedFrom)?.number ?? 1
    }
    return advanceKeyring(keyring, { active: rotation.active, acceptedFrom }, sets)
  }

  #endGrace(): void {
    this.#grace = undefined
    this.#follow()
  }
}
