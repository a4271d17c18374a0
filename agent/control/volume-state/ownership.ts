/** How a Volume and its record in a site's log relate. Pure. See agent/feature/data/volumes/site/DESIGN.md. */
import {
  modeOf,
  type ReplicatedVolume,
  type SiteOwner,
  siteOwnerAnnotation,
  siteOwnerOf,
  type VolumeRecord,
  type VolumeState,
  volumeRecordPrefix,
} from '../../../api/object/volume-kind.ts'
import type { RecordChange, SiteRecord } from '../../framework/state/site-logs.ts'
import { type Fence, fencedPrecondition } from '../object/fencing.ts'
import { nameOf, uidOf } from '../object/meta.ts'

export type LogName = Pick<SiteOwner, 'site' | 'generation'>
export type StoredRecord = SiteRecord<VolumeRecord>

export const recordKeyOf = (volume: ReplicatedVolume): string => volumeRecordPrefix + nameOf(volume)

export const isSameLog = (one: LogName | undefined, other: LogName | undefined): boolean =>
  one !== undefined && one.site === other?.site && one.generation === other.generation

export function withOwner(
  volume: ReplicatedVolume,
  owner: SiteOwner | undefined,
  status: VolumeState = volume.status,
): ReplicatedVolume {
  const { [siteOwnerAnnotation]: _, ...annotations } = volume.metadata?.annotations ?? {}
  if (owner) annotations[siteOwnerAnnotation] = JSON.stringify(owner, ['site', 'generation', 'version'])
  return { ...volume, metadata: { ...volume.metadata, annotations }, status }
}

/**
 * The Volume with the record's state if that is newer, and otherwise the same object. An open record counts even if the Volume
 * names no owner, because the Volume may be outdated or restored.
 */
export function withRecord(volume: ReplicatedVolume, log: LogName, record: StoredRecord | undefined): ReplicatedVolume {
  if (record?.value.uid !== uidOf(volume)) return volume
  const { status, returnedAfter } = record.value
  const owner = siteOwnerOf(volume)
  const version = returnedAfter ?? record.version
  const isNewer = isSameLog(owner, log) ? version > owner!.version : returnedAfter === undefined
  return isNewer && status.epoch >= volume.status.epoch ? withOwner(volume, { ...log, version }, status) : volume
}

/** Combines two sightings of a Volume, whose spec and status can arrive by different paths. `known` itself if nothing is new. */
export function newestOf(known: ReplicatedVolume, seen: ReplicatedVolume): ReplicatedVolume {
  const [before, now] = [siteOwnerOf(known), siteOwnerOf(seen)]
  const revisions = Number(seen.metadata!.resourceVersion) - Number(known.metadata!.resourceVersion)
  if (!isSameLog(before, now))
    return (revisions || (now?.generation ?? 0) - (before?.generation ?? 0)) > 0 ? seen : known
  const [object, state] = [revisions > 0 ? seen : known, now!.version > before!.version ? seen : known]
  return object === state ? object : withOwner(object, siteOwnerOf(state), state.status)
}

/** Whether the write takes a `copied` volume from a primary that has not agreed. A mirror's primary stops by itself. */
export function needsFence({ spec, status }: ReplicatedVolume, before: VolumeState): boolean {
  return (
    modeOf({ spec, status: before }) === 'copied' &&
    status.promotion?.from === before.primary &&
    !status.promotion.forced
  )
}

/** The commit that stores the Volume's status, or why there is none. The Volume's owner has the version that the writer saw. */
export function proposalFor(
  volume: ReplicatedVolume,
  record: StoredRecord | undefined,
  fences: readonly SiteRecord<Fence>[],
): RecordChange[] | 'changed' | 'not-fenced' {
  if (record?.value.uid !== uidOf(volume) || record.value.returnedAfter !== undefined) return 'changed'
  if (record.version !== siteOwnerOf(volume)?.version) return 'changed'
  const change = { ...record, value: { ...record.value, status: volume.status } }
  if (!needsFence(volume, record.value.status)) return [change]
  const fenced = fencedPrecondition(fences, record.value.status.primary)
  return fenced ? [change, fenced] : 'not-fenced'
}
