/** The steps that move a volume's state from main to its site's log and back. Pure. */
import { type ReplicatedVolume, siteOwnerOf, type VolumeRecord } from '../../../../../api/object/volume-kind.ts'
import { uidOf } from '../../../../control/object/meta.ts'
import {
  isSameLog,
  type LogName,
  recordKeyOf,
  type StoredRecord,
  withOwner,
  withRecord,
} from '../../../../control/volume-state/ownership.ts'
import type { RecordChange } from '../../../../framework/state/site-logs.ts'

/** Both are compare-and-swap writes. */
export type Step = { main: ReplicatedVolume } | { log: RecordChange }

export interface Placing {
  /** The site to which the PVC's namespace is bound. */
  boundSite: string | undefined
  primarySite: string | undefined
}

/** More epochs than a site can have used without main's knowledge. */
const unseenEpochs = 2 ** 20

/** Main creates and deletes volumes. */
const isInService = ({ status }: ReplicatedVolume): boolean =>
  status.populated === true && !status.provisioning && !status.trashedAt

/**
 * What a server of the site does next.
 * @param volume Main's, which may be outdated.
 * @param record Read with the site's quorum, and after the Volume.
 */
export function nextStep(
  volume: ReplicatedVolume,
  log: LogName,
  record: StoredRecord | undefined,
  { boundSite, primarySite }: Placing,
): Step | undefined {
  const owner = siteOwnerOf(volume)
  if ((owner && !isSameLog(owner, log)) || (record && record.value.uid !== uidOf(volume))) return undefined
  const version = record?.version ?? 0
  const store = (value: VolumeRecord): Step => ({ log: { key: recordKeyOf(volume), version, value } })
  const imported = store({ uid: uidOf(volume), status: volume.status })
  const isWanted = boundSite === log.site && isInService(volume)
  const newest = withRecord(volume, log, record)
  const returnedAfter = record?.value.returnedAfter
  if (record && returnedAfter === undefined) {
    // The later epoch stems from another fork of the log, or from a restored cluster.
    if (volume.status.epoch > record.value.status.epoch) return imported
    if (newest !== volume) return { main: newest }
    return isWanted ? undefined : store({ ...record.value, returnedAfter: version })
  }
  if (!owner) return isWanted && primarySite === log.site ? { main: withOwner(volume, { ...log, version }) } : undefined
  return returnedAfter === undefined || owner.version > returnedAfter
    ? imported
    : { main: withOwner(newest, undefined) }
}

/**
 * Main takes the volume from a log that was given up. Its copy may be outdated, so no holder counts as current. The epoch jumps
 * only with a promotion: until then, a server that returns with a later epoch corrects the Volume.
 */
export function reclaimed(volume: ReplicatedVolume): ReplicatedVolume {
  const { handover: _, ...status } = volume.status
  const { mirror, epoch, epochFloor = 0 } = status
  if (mirror) status.mirror = { ...mirror, state: 'outdated', fencings: mirror.fencings + 1 }
  return withOwner(volume, undefined, { ...status, epochFloor: Math.max(epoch, epochFloor) + unseenEpochs })
}
