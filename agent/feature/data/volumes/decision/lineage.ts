/** The versions of a volume, and which of them descend from which. Pure. */

/** A version vector: for each writer, the sequence number of its last version that is an ancestor. */
export type Lineage = Record<string, number>

/** A snapshot that a primary took for its copies. */
export interface Version {
  /** Unique. Also the name of the subvolume, on every node. */
  name: string
  /** The name of its predecessor. Absent for the first version, and in those of an earlier release. */
  parent?: string
  epoch: number
  /** One more than that of its predecessor, also across epochs. */
  sequence: number
  /** By the writer's clock. The versions of one set have the same time. */
  takenAtMs: number
  /**
   * EPOCH/NODE/RUN, or EPOCH/NODE in an earlier release. Epochs repeat after a restore of the cluster, and sequence numbers after that of a
   * disk. RUN is random and never stored for reuse, so no writer uses a sequence number twice.
   */
  writer: string
  /** Includes this version. */
  lineage: Lineage
  /** The volumes that were snapshotted together, including this volume. */
  set?: string[]
}

export const versionPrefix = 'copy-'

/** A copy that has missed more restarts and changes of the primary than this is treated as diverged, which loses nothing. */
const maxWriters = 64

export function nextVersion(
  previous: Version | undefined,
  { node, run, epoch, takenAtMs, set }: { node: string; run: string; epoch: number; takenAtMs: number; set?: string[] },
): Version {
  const sequence = (previous?.sequence ?? 0) + 1
  const writer = `${epoch}/${node}/${run}`
  const writers = Object.entries({ ...previous?.lineage, [writer]: sequence }).sort(([, a], [, b]) => a - b)
  const lineage = Object.fromEntries(writers.slice(-maxWriters))
  const name = `${versionPrefix}${epoch}-${sequence}-${takenAtMs}-${run}`
  return {
    name,
    ...(previous && { parent: previous.name }),
    epoch,
    sequence,
    takenAtMs,
    writer,
    lineage,
    ...(set && { set }),
  }
}

/** Whether a volume with this lineage has seen every write of the version. If not, the version has diverged. */
export function descendsFrom(lineage: Lineage, version: Pick<Version, 'writer' | 'sequence'>): boolean {
  return (lineage[version.writer] ?? 0) >= version.sequence
}

/** Whether the version is older than every writer that a full lineage remembers. It is then not ahead, although it may have diverged. */
export function isBeforeLineage(lineage: Lineage, { sequence }: Pick<Version, 'sequence'>): boolean {
  const sequences = Object.values(lineage)
  return sequences.length >= maxWriters && sequence < Math.min(...sequences)
}

export const namesOf = (named: readonly { name: string }[]): string[] => named.map(({ name }) => name)

/** Stands for data of which no version has been taken. It descends from nothing. */
export const noVersion = { epoch: 0, sequence: 0, lineage: {} }
