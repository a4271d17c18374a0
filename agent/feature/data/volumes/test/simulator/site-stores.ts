/** Main and a site's log, with all their earlier states. Every accepted write is checked. */
import {
  type ReplicatedVolume,
  siteOwnerOf,
  type VolumeRecord,
  type VolumeState,
} from '../../../../../../api/object/volume-kind.ts'
import { type RecordChange, Records } from '../../../../../../mesh/site-log/records.ts'
import { isSameLog, type LogName, type StoredRecord } from '../../../../../control/volume-state/ownership.ts'
import { Violation } from './world.ts'

const first: ReplicatedVolume = {
  metadata: { name: 'v', uid: '1', resourceVersion: '0' },
  spec: {
    mode: 'copied',
    sizeBytes: 1,
    claim: { namespace: 'shop', name: 'data', uid: '1' },
    policy: { everySeconds: 60, copies: 2, failover: 'auto', maxLossSeconds: 300 },
  },
  status: { epoch: 1, primary: 'a', populated: true, copies: ['b', 'c'] },
}

export class SiteStores {
  readonly main: ReplicatedVolume[] = [first]
  /** The volume's record after each commit of this generation. */
  history: (StoredRecord | undefined)[] = [undefined]
  records = new Records()
  log: LogName = { site: 'shop', generation: 1 }
  /** A restore, a fork or a new generation has happened, after which decisions may conflict. */
  isForced = false
  #decided = first.status
  #version = 0

  get volume(): ReplicatedVolume {
    return this.main.at(-1)!
  }

  get record(): StoredRecord | undefined {
    return this.records.get<VolumeRecord>('volumes/v')
  }

  update(volume: ReplicatedVolume): boolean {
    if (volume.metadata!.resourceVersion !== this.volume.metadata!.resourceVersion) return false
    const [before, after] = [this.volume, volume].map(siteOwnerOf)
    if (
      volume.status.epoch < this.volume.status.epoch ||
      (isSameLog(before, after) && after!.version < before!.version)
    )
      throw new Violation('overturned', "main's copy went backwards")
    this.append(volume)
    return true
  }

  append(volume: ReplicatedVolume): void {
    this.main.push({ ...volume, metadata: { ...volume.metadata, resourceVersion: String(this.main.length) } })
  }

  commit(log: LogName, changes: readonly RecordChange[]): boolean {
    if (log !== this.log || this.records.apply(changes, ++this.#version)) return false
    if (this.record !== this.history.at(-1)) this.history.push(this.record)
    return true
  }

  /** All decisions form one chain, whichever store has accepted them. */
  decided(seen: VolumeState, next: VolumeState): void {
    if (!this.isForced && seen !== this.#decided) throw new Violation('lost write', 'a decision ignored an earlier one')
    this.#decided = next
  }

  fork(record: StoredRecord | undefined): void {
    this.records = new Records(record ? [{ ...record, version: ++this.#version }] : [])
    this.history = [this.record]
  }

  giveUp(): void {
    this.log = { ...this.log, generation: this.log.generation + 1 }
    this.#version = 0
    this.fork(undefined)
  }
}
