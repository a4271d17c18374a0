import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { freeze } from '../../../../worker/pod-freeze.ts'
import { namesOf, nextVersion } from '../decision/lineage.ts'
import type { Freshness } from './lag.ts'
import type { Ledger } from './ledger.ts'
import type { VolumeContext } from './volume-context.ts'

const freezeLimitMs = 10_000

/** Takes the versions of one volume in one epoch, and knows whether the newest is current. */
export class Snapshotter {
  /** By `performance.now()`. */
  checkedAtMs = Number.NEGATIVE_INFINITY
  readonly #context: VolumeContext
  readonly #epoch: number
  /** The last check at which the volume was equal to a version. */
  #lastEqual: { name: string; atMs: number } | undefined
  #hasChanged = true

  constructor(context: VolumeContext, epoch: number) {
    this.#context = context
    this.#epoch = epoch
  }

  freshness(): Freshness {
    const [equal, { primary }] = [this.#lastEqual, this.#context.store.cached]
    const currentUntilMs = { ...primary?.currentUntilMs, ...(equal && { [equal.name]: equal.atMs }) }
    return {
      epoch: this.#epoch,
      nowMs: Date.now(),
      current: this.#hasChanged ? undefined : equal?.name,
      currentUntilMs,
    }
  }

  /** No version can be taken now, so none is known to be current. The next check is due at once. */
  skipCheck(): void {
    this.#hasChanged = true
    this.checkedAtMs = Number.NEGATIVE_INFINITY
  }

  /**
   * Takes a version of each volume if any of them has changed. Returns whether it did.
   * @param members sorted by name, which is the order in which their ledgers are locked
   */
  static async check(members: Snapshotter[]): Promise<boolean> {
    const startMs = performance.now()
    const lock = (ledgers: Ledger[]): Promise<boolean> => {
      const next = members[ledgers.length]
      return next
        ? next.#context.store.edit((ledger) => lock([...ledgers, ledger]))
        : Snapshotter.#take(members, ledgers)
    }
    const hasTaken = await lock([])
    for (const member of members) {
      const { name, takenAtMs } = member.#context.store.cached.head!
      if (hasTaken) member.#lastEqual = { name, atMs: takenAtMs }
      member.#hasChanged = false
      member.checkedAtMs = startMs
    }
    return hasTaken
  }

  static async #take(members: Snapshotter[], ledgers: Ledger[]): Promise<boolean> {
    const needs = await Promise.all(members.map((member, index) => member.#needsVersion(ledgers[index]!)))
    if (!needs.includes(true)) return false
    const volumes = members.map((member) => member.#context.held)
    const set = members.length > 1 ? namesOf(volumes) : undefined
    // A single snapshot is atomic.
    const writers = set ? volumes.flatMap((held) => held.users().filter(({ isWriter }) => isWriter)) : []
    // Flushing first keeps the freeze short.
    if (writers.length > 0) await runDiskProgram(['sync', '-f', ...volumes.map(({ image }) => image.dataPath)])
    const thaw = await freeze([...new Map(writers.map((user) => [user.freezer, user])).values()], freezeLimitMs)
    const takenAtMs = Date.now()
    const results = await Promise.allSettled(
      members.map((member, index) => member.#add(ledgers[index]!, takenAtMs, set)),
    )
    const { hasHeld } = await thaw()
    for (const result of results) if (result.status === 'rejected') throw result.reason
    if (hasHeld) return true
    throw new Error(
      `the volumes of a pod were not snapshotted together within ${freezeLimitMs / 1000} s: check the disk's load`,
    )
  }

  async #needsVersion({ head, versions, primary }: Ledger): Promise<boolean> {
    const { held } = this.#context
    if (primary?.epoch !== this.#epoch) throw new Error(`the epoch of ${held.name} has changed`)
    const atMs = Date.now()
    this.#hasChanged = !head || !namesOf(versions).includes(head.name) || (await held.image.hasChangedSince(head.name))
    if (!head || this.#hasChanged) return true
    this.#lastEqual = { name: head.name, atMs }
    // The last version of a handover must be promotable whatever happens to the rest of its set.
    return held.seal !== undefined && head.set !== undefined
  }

  async #add(ledger: Ledger, takenAtMs: number, set: string[] | undefined): Promise<void> {
    const { held, holder, run } = this.#context
    const version = nextVersion(ledger.head, { node: holder.nodeName, run, epoch: this.#epoch, takenAtMs, set })
    await held.image.snapshot(version.name)
    ledger.primary!.currentUntilMs = this.freshness().currentUntilMs
    ledger.versions.push(version)
    ledger.head = version
  }
}
