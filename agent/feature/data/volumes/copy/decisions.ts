/** Which streams a copy accepts, and which versions are sent, kept and promoted. Pure. Lists of versions are oldest first. */
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { descendsFrom, type Lineage, type Version } from '../decision/lineage.ts'

export interface ReceiverView {
  node: string
  state: VolumeState
  diskEpoch: number
  /** It was the primary, and has not yet turned its writable data into a version. */
  hasData: boolean
}

/** Why a node must not take data from this sender. Checked before a stream, and again before its result is stored. */
export function streamRefusal(receiver: ReceiverView, sender: { node: string; epoch: number }): string | undefined {
  const { node, state, diskEpoch, hasData } = receiver
  const known = Math.max(diskEpoch, state.epoch)
  if (sender.epoch < known) return `${node} has seen epoch ${known}, and takes no data of epoch ${sender.epoch}`
  if (sender.epoch > state.epoch) return `${node} has not yet learned of epoch ${sender.epoch}`
  if (sender.node !== state.primary) return `${node} takes data only from the primary, ${state.primary}`
  if (!state.copies.includes(node)) return `${node} is not listed as a copy`
  return hasData ? `${node} has not yet saved what it wrote as the primary` : undefined
}

/**
 * Compares a node's versions with the primary's lineage. `diverged` has writes that the primary lacks, and must be kept. It also
 * remains the node's copy if there is no other.
 */
export function compareVersions(versions: Version[], primary: Lineage): { remaining: Version[]; diverged?: Version } {
  const common = versions.filter((version) => descendsFrom(primary, version))
  const diverged = versions.findLast((version) => !common.includes(version))
  return { remaining: common.length === 0 && diverged ? [diverged] : common, diverged }
}

/** Another volume of a set, on the same node. */
export interface SetMember {
  versions: readonly Version[]
  isPrimary: boolean
}

/**
 * The newest version whose whole set has arrived. It is never older than `settled`, the previous result.
 * @param members without the volumes of which this node holds no copy
 */
export function promotableVersion(
  volume: string,
  versions: readonly Version[],
  settled: string | undefined,
  members: ReadonlyMap<string, SetMember>,
): Version | undefined {
  const hasArrived = ({ takenAtMs }: Version, member: SetMember | undefined) =>
    member?.versions.some((other) => {
      const hasLeftSet = !member.isPrimary && other.takenAtMs > takenAtMs && !other.set?.includes(volume)
      return other.takenAtMs === takenAtMs || hasLeftSet
    }) ?? true
  const isComplete = (version: Version) => (version.set ?? []).every((name) => hasArrived(version, members.get(name)))
  return versions.findLast((version) => version.name === settled || isComplete(version)) ?? versions[0]
}

/** Versions that wait for the rest of their set. The primary sends in step, so there is normally at most one. */
const maxWaiting = 3

/** The versions from which a copy may be promoted, now or when the rest of their set has arrived. */
export function candidateVersions(versions: readonly Version[], promotable: Version | undefined): Version[] {
  if (promotable === undefined) return []
  return [promotable, ...versions.filter(({ sequence }) => sequence > promotable.sequence).slice(-maxWaiting)]
}

/** What the primary knows of one copy. */
export interface CopyRecord {
  /** The versions to keep as bases of incremental transfers, in either direction. */
  bases: string[]
  /** Confirmed by the copy in this epoch. */
  newest?: Version
  /** Its transfer has begun, and is resumed even if there is a newer version. */
  pending?: Version
}

/** One volume's versions on the primary, and its progress towards one node. */
export interface SendState {
  versions: readonly Version[]
  copy: CopyRecord | undefined
}

/** The version that the node must get because it has, or is getting, that of another volume in the set. */
export function owedVersion({ versions, copy }: SendState, others: readonly SendState[]): Version | undefined {
  const times = others.map((other) => (other.copy?.pending ?? other.copy?.newest)?.takenAtMs)
  return versions.findLast(
    ({ sequence, takenAtMs, set }) => set && sequence > (copy?.newest?.sequence ?? 0) && times.includes(takenAtMs),
  )
}

/** The volumes of a set advance in step. Otherwise a small and a large volume might never have a version in common. */
export function versionToSend(own: SendState, others: readonly SendState[]): Version | undefined {
  const missing = own.versions.filter(({ sequence }) => sequence > (own.copy?.newest?.sequence ?? 0))
  const begun = missing.find(({ name }) => name === own.copy?.pending?.name) ?? owedVersion(own, others)
  if (begun) return begun
  return others.some((other) => owedVersion(other, [own])) ? undefined : missing.at(-1)
}

/** Groups the volumes that have a pod in common, directly or through other volumes. */
export function setOf(volume: string, podsByVolume: ReadonlyMap<string, readonly string[]>): string[] {
  const set = new Set([volume])
  for (const member of set) {
    for (const [other, pods] of podsByVolume) {
      if (pods.some((pod) => podsByVolume.get(member)?.includes(pod))) set.add(other)
    }
  }
  return [...set].sort()
}
