import type Hypercore from 'hypercore'
import type { Clock } from '../../clock/clock.ts'
import { blockIndexOf } from '../../hypercore-store/core-keys.ts'
import { type Damage, isDamagedFile } from '../../hypercore-store/damage.ts'
import type { Logger } from '../../logger/logger.ts'
import { dataPointerOf } from '../internals/hypercore.ts'
import { blockPrefixAt } from '../internals/hypercore-storage.ts'

/** Consecutive operations that were stored in one damaged part of a file. `end` is excluded. */
export interface DamagedOperations {
  file: string
  first: number
  end: number
}

export interface DamageStatus {
  /** Damaged parts of files that were found since the process started. */
  found: number
  unrepaired: number
  /** The newest unrepaired finding, or else the newest of all. */
  newest: { file: string; ageMs: number } | undefined
}

/** Beyond this, the oldest finding is forgotten. If it is not repaired, the next read finds it again. */
const maxFindings = 1024
const readsAtOnce = 64

/** Records the damage that the storage engine finds in the log's files, until the store has repaired it. */
export class StoredDamage {
  /** Called for each new finding. */
  onFound: (() => void) | undefined
  readonly #clock: Clock
  readonly #logger: Logger
  /** By the first damaged key, which stays the same when a merge moves the damage to another file. */
  readonly #findings = new Map<string, { damage: Damage; atMs: number; isRepaired: boolean }>()
  #found = 0
  #prefix: string | undefined

  constructor({ clock, logger }: { clock: Clock; logger: Logger }) {
    this.#clock = clock
    this.#logger = logger
  }

  get status(): DamageStatus {
    const all = [...this.#findings.values()]
    const unrepaired = all.filter(({ isRepaired }) => !isRepaired)
    const last = unrepaired.at(-1) ?? all.at(-1)
    const newest = last && { file: last.damage.file, ageMs: this.#clock.monotonicMs() - last.atMs }
    return { found: this.#found, unrepaired: unrepaired.length, newest }
  }

  /** The damaged operations that have not been cleared yet. */
  get operations(): DamagedOperations[] {
    return [...this.#findings.values()].flatMap(({ damage, isRepaired }) =>
      isRepaired ? [] : (this.#operationsIn(damage) ?? []),
    )
  }

  /** Names the operations core, so that its blocks can be told from other data. */
  attach(core: Hypercore): void {
    this.#prefix = blockPrefixAt(dataPointerOf(core))
  }

  report(damage: Damage): void {
    const { file, offset } = damage
    const id = damage.keys?.first ?? file
    const known = this.#findings.get(id)
    if (known?.isRepaired === false) return
    if (known === undefined) this.#found++
    this.#findings.set(id, { damage, atMs: this.#clock.monotonicMs(), isRepaired: false })
    if (this.#findings.size > maxFindings) this.#findings.delete(this.#findings.keys().next().value!)
    this.#logger.error('stored data is damaged: check the disk', { file, offset })
    this.onFound?.()
  }

  /** Call it once these operations are cleared. */
  repaired({ file, first, end }: DamagedOperations): void {
    for (const finding of this.#findings.values())
      if (this.#operationsIn(finding.damage)?.first === first) finding.isRepaired = true
    this.#logger.info('damaged data is repaired', { file, operations: end - first })
  }

  #operationsIn(damage: Damage): DamagedOperations | undefined {
    return this.#prefix === undefined ? undefined : operationsIn(this.#prefix, damage)
  }
}

/** Reads these operations, and returns the damaged parts that hold any of them. Throws for other damage. */
export async function findDamage(core: Hypercore, indexes: readonly number[]): Promise<DamagedOperations[]> {
  const found = new Map<number, DamagedOperations>()
  const note = (error: unknown): void => {
    const damaged = damagedOperationsOf(core, error)
    if (damaged === undefined) throw error
    found.set(damaged.first, damaged)
  }
  const sorted = indexes.toSorted((a, b) => a - b)
  for (let at = 0; at < sorted.length; at += readsAtOnce)
    await Promise.all(sorted.slice(at, at + readsAtOnce).map((index) => core.get(index, { wait: false }).catch(note)))
  return [...found.values()]
}

/** Undefined unless the error is about damage that affects nothing but operations. */
export function damagedOperationsOf(core: Hypercore, error: unknown): DamagedOperations | undefined {
  return isDamagedFile(error) ? operationsIn(blockPrefixAt(dataPointerOf(core)), error) : undefined
}

function operationsIn(prefix: string, { file, keys: range }: Damage): DamagedOperations | undefined {
  if (!range?.first.startsWith(prefix) || !range.last.startsWith(prefix)) return undefined
  return { file, first: blockIndexOf(range.first)!, end: blockIndexOf(range.last)! + 1 }
}
