/** Decides when a change of the cluster's structure is followed by a snapshot. Pure. */
import { createHash } from 'node:crypto'
import type { LocalVolume } from '../shared/volume.ts'

/** What a restore relies on to find the nodes and the newest data. */
export interface Structure {
  /** The keys of all nodes. */
  nodes: readonly string[]
  keyId?: string
  settings: unknown
  volumes: readonly LocalVolume[]
}

export function structureOf({ nodes, keyId, settings, volumes }: Structure): string {
  const places = volumes.map(
    ({ name, claim, node, path, replicated }) => `${name} ${claim} ${node} ${path} ${replicated?.holders.toSorted()}`,
  )
  const text = JSON.stringify([nodes.toSorted(), keyId, settings, places.sort()])
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

/** Empty if nobody is revoked. A restore from an earlier snapshot would let these users in again. */
export function revocationsOf(revoked: readonly string[]): string {
  if (revoked.length === 0) return ''
  return createHash('sha256').update(JSON.stringify(revoked.toSorted())).digest('hex').slice(0, 16)
}

export const quietMs = 15_000
export const maxDelayMs = 2 * 60_000
/** After this many snapshots in quick succession, each further one waits for `spacingMs`. */
const burst = 20
export const spacingMs = 10 * 60_000

/** Times are monotonic. */
export class StructureDebounce {
  #pending: { structure: string; firstMs: number; lastMs: number } | undefined
  #recorded: string | undefined
  /** Each snapshot moves it by `spacingMs`. */
  #paidUntilMs = Number.NEGATIVE_INFINITY

  /** The time until a snapshot is due, which is negative once it is. Undefined if the newest snapshot has this structure. */
  untilDueMs(structure: string, recorded: string | undefined, nowMs: number): number | undefined {
    if (this.#recorded !== undefined && this.#recorded !== recorded) this.taken(recorded, nowMs)
    this.#recorded = recorded
    if (structure === recorded) {
      this.#pending = undefined
      return undefined
    }
    if (this.#pending?.structure !== structure)
      this.#pending = { structure, firstMs: this.#pending?.firstMs ?? nowMs, lastMs: nowMs }
    const { firstMs, lastMs } = this.#pending
    const allowedMs = this.#paidUntilMs - (burst - 1) * spacingMs
    return Math.max(Math.min(lastMs + quietMs, firstMs + maxDelayMs), allowedMs) - nowMs
  }

  /** Every node counts the snapshots of all nodes, so that another node does not take over from one that must wait. */
  taken(structure: string | undefined, nowMs: number): void {
    this.#recorded = structure
    this.#pending = undefined
    this.#paidUntilMs = Math.max(this.#paidUntilMs, nowMs) + spacingMs
  }
}
