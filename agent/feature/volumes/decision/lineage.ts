/** The versions of a volume, and which of them descend from which. Pure. */

/** A version vector: for each writer, the sequence number of its last version that is an ancestor. */
export type Lineage = Record<string, number>

/** A snapshot that a primary took for its copies. */
export interface Version {
  /** Of the subvolume, on every node. */
  name: string
  epoch: number
  /** One more than that of its predecessor, also across epochs. */
  sequence: number
  /** By the writer's clock. The versions of one set have the same time. */
  takenAtMs: number
  /** EPOCH/NODE. After a restore of the cluster, two nodes may have written in the same epoch. */
  writer: string
  /** Includes this version. */
  lineage: Lineage
  /** The volumes that were snapshotted together, including this volume. */
  set?: string[]
}

export const versionPrefix = 'copy-'

/** A copy that has missed more changes of the primary than this is treated as diverged, which loses nothing. */
const maxWriters = 64

export function nextVersion(
  previous: Version | undefined,
  { node, epoch, takenAtMs, set }: { node: string; epoch: number; takenAtMs: number; set?: string[] },
): Version {
  const sequence = (previous?.sequence ?? 0) + 1
  const writer = `${epoch}/${node}`
  const writers = Object.entries({ ...previous?.lineage, [writer]: sequence }).sort(([, a], [, b]) => a - b)
  const lineage = Object.fromEntries(writers.slice(-maxWriters))
  const name = `${versionPrefix}${epoch}-${sequence}-${takenAtMs}`
  return { name, epoch, sequence, takenAtMs, writer, lineage, ...(set && { set }) }
}

/** Whether a volume with this lineage has seen every write of the version. If not, the version has diverged. */
export function descendsFrom(lineage: Lineage, version: Pick<Version, 'writer' | 'sequence'>): boolean {
  return (lineage[version.writer] ?? 0) >= version.sequence
}

export const namesOf = (named: readonly { name: string }[]): string[] => named.map(({ name }) => name)
