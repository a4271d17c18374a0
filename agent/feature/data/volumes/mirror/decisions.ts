/**
 * Who may write a mirrored volume. A write is acknowledged only if both nodes have it, or if the standby cannot become the primary
 * without force: because the Volume calls it outdated, or because its own disk says so. DESIGN.md has the argument.
 */
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { Header } from '../../../../../mesh/mirror/header.ts'
import type { Outdating } from '../../../../../mesh/mirror/primary.ts'
import type { VolumeStatus } from '../../../../../mesh/mirror/service/control.ts'
import { withOutdatedMirror, withPrimary } from '../decision/primary-change.ts'

/** The agent's own state of a mirror, in the image's record. */
export interface MirrorNote {
  /** The node for which the mirror process was last given a key. Written before that. */
  peer?: string | undefined
  /** An administrator let this node continue alone without quorum, once. */
  forced?: Outdating | undefined
  /**
   * Of a standby: until it has `ended`, the primary may have continued alone, whatever the Volume says. Written before the primary is
   * told, and ended only after the primary has confirmed the recall.
   */
  waiver?: { serial: number; state: 'given' | 'recalled' | 'ended' } | undefined
  /** Of a primary: the standby's latest notice. */
  permit?: WaiverNotice | undefined
  /** The primary's last use of its permit. Written first, because the process may carry the request out after the agent has died. */
  permitUse?: Outdating | undefined
}

/** What a standby tells its primary. The serial orders the notices of one image. */
export interface WaiverNotice {
  epoch: number
  imageId: string
  serial: number
  isGiven: boolean
}

/** What the decisions need to know of an open volume. */
export type OpenMirror = Pick<VolumeStatus, 'header' | 'link' | 'route' | 'stopReason'>

export type PrimaryStep =
  /** Store `decline` if that is possible. Then kill the pods, and close the volume. */
  | 'give-up'
  /** The connection leads to a node that is no longer the standby. */
  | 'disconnect'
  | 'advance-epoch'
  /** Continue alone with `dueOutdating`. */
  | 'force'
  /** Write `permitUse`. */
  | 'use-permit'
  /** Store `fence`, and then continue alone with `countAfter`. */
  | 'fence'
  /** Store `markCurrent`. */
  | 'confirm'
  | 'wait'

export const isConnected = ({ link }: Pick<OpenMirror, 'link'>): boolean => link !== 'absent' && link !== 'connecting'

/** Whether this node knows of no acknowledged write that it lacks. The Volume must also call it `current`. */
export const mayPromote = ({ isConsistent, isOutdated }: Header): boolean => isConsistent && !isOutdated

export const isForced = (state: VolumeState, note: MirrorNote): boolean =>
  state.promotion?.forced === true || note.forced?.epoch === state.epoch

/** Whether the closed image may be opened as the primary. Otherwise the node stores `decline`. */
export function isFit(state: VolumeState, header: Header, note: MirrorNote): boolean {
  if (isForced(state, note)) return header.isConsistent
  return mayPromote(header) && (!hasWaived(note) || state.handedOver === true)
}

export const hasWaived = ({ waiver }: MirrorNote): boolean => waiver !== undefined && waiver.state !== 'ended'

/** What a standby writes before it tells its primary. Undefined if nothing changes. */
export function nextWaiver({ waiver }: MirrorNote, isNeeded: boolean): MirrorNote['waiver'] {
  if (isNeeded === (waiver?.state === 'given')) return undefined
  return { serial: (waiver?.serial ?? 0) + 1, state: isNeeded ? 'given' : 'recalled' }
}

/** Whether the primary may continue alone without quorum. A standby with a new image has promised nothing. */
export const hasPermit = ({ epoch, peerId }: Header, { permit }: MirrorNote): boolean =>
  permit?.isGiven === true && permit.epoch === epoch && permit.imageId === peerId

/** A decision to continue alone that the process has not carried out yet. */
export const dueOutdating = (
  { epoch, outdatedCount }: Header,
  { forced, permitUse }: MirrorNote,
): Outdating | undefined => [forced, permitUse].find((one) => one?.epoch === epoch && one.count > outdatedCount)

/** Whether the standby has every acknowledged write, and the primary is not about to continue alone. */
export const isInSync = ({ link, header }: OpenMirror, note: MirrorNote): boolean =>
  link === 'in-sync' && !header.isAlone && !dueOutdating(header, note)

/** Why the primary must not store and confirm this notice. */
export function permitRefusal(
  state: VolumeState,
  open: OpenMirror,
  note: MirrorNote,
  from: string,
  { epoch, imageId, serial, isGiven }: WaiverNotice,
): string | undefined {
  if (from !== state.mirror?.peer || epoch !== open.header.epoch || imageId !== open.header.peerId)
    return `node ${from} is not the mirror in epoch ${epoch}`
  if (note.permit?.imageId === imageId && serial < note.permit.serial) return 'a later notice has arrived'
  return isGiven || isInSync(open, note) ? undefined : 'the mirror is not in sync'
}

const isUnaccepted = ({ promotion }: VolumeState): boolean => promotion !== undefined && !promotion.accepted

/**
 * The next step of an open primary. `state` may be stale. Take one step at a time.
 *
 * @param isOverdue The primary has held its requests for long enough.
 * @param isSealed Its successor may have taken over, whatever `state` says.
 */
export function primaryStep(
  state: VolumeState,
  open: OpenMirror,
  note: MirrorNote,
  isOverdue: boolean,
  isSealed: boolean,
): PrimaryStep {
  const { mirror, epoch, handover } = state
  const { isAlone, outdatedCount } = open.header
  if (open.stopReason) return 'give-up'
  if (open.route && note.peer !== mirror?.peer) return 'disconnect'
  if (open.header.epoch !== epoch) return 'advance-epoch'
  if (dueOutdating(open.header, note)) return 'force'
  if (isOverdue && !isAlone && !isSealed && hasPermit(open.header, note)) return 'use-permit'
  if (!mirror) return isAlone ? 'wait' : 'fence'
  // Nothing is written any more, and a fencing would keep the successor from taking over.
  if (handover?.flushed) return 'wait'
  if (isUnaccepted(state)) return 'fence'
  if (mirror.state === 'current' ? isAlone : mirror.fencings !== outdatedCount) return 'fence'
  if (open.link === 'in-sync') return mirror.state === 'outdated' ? 'confirm' : 'wait'
  return isOverdue && !isAlone ? 'fence' : 'wait'
}

/** An offer lets the standby be overwritten, so none is made while the volume may still go back to it. */
export function mayOffer(state: VolumeState, open: OpenMirror): boolean {
  return state.mirror !== undefined && !isUnaccepted(state) && open.header.epoch === state.epoch && !isConnected(open)
}

/** What a primary says about itself when it asks its standby to accept a connection. */
export interface OfferedImage {
  epoch: number
  imageId: string
  /** See `MirrorNote.forced`. */
  isForced: boolean
}

export function acceptsOffer(state: VolumeState, self: string, from: string, { epoch }: OfferedImage): boolean {
  return state.primary === from && state.mirror?.peer === self && state.epoch === epoch
}

/**
 * Whether an image may have acknowledged writes that the primary lacks: it confirmed them alone, or a person has since chosen a
 * primary that is not its partner. Such an image is kept.
 *
 * @param offered Absent if the primary's image is unknown.
 */
export function hasDiverged({ confirmedEpoch = 0 }: VolumeState, own: Header, offered?: OfferedImage): boolean {
  const isOverruled = confirmedEpoch > own.epoch || offered?.isForced === true
  return own.isAlone || (own.isConsistent && isOverruled && own.peerId !== offered?.imageId)
}

// The next three return what to store by compare-and-swap, or undefined if the step has lost.
// `seen` is the state on which the step was decided.

const isSameTerm = (stored: VolumeState, seen: VolumeState): boolean =>
  stored.epoch === seen.epoch && stored.primary === seen.primary

/**
 * Also changes a mirror that is outdated already, so that a late `markCurrent` fails.
 *
 * @param usedCount The image's `outdatedCount`, which is ahead after a force or a restore of the cluster.
 */
export function fence(stored: VolumeState, seen: VolumeState, usedCount: number): VolumeState | undefined {
  return isSameTerm(stored, seen) ? withOutdatedMirror(stored, usedCount) : undefined
}

/** The count with which the primary continues alone, once the result of `fence` is stored. */
export const countAfter = (fenced: VolumeState, usedCount: number): number => fenced.mirror?.fencings ?? usedCount + 1

export function markCurrent(stored: VolumeState, seen: VolumeState): VolumeState | undefined {
  const { mirror } = stored
  if (!isSameTerm(stored, seen) || mirror?.state !== 'outdated') return undefined
  if (mirror.peer !== seen.mirror?.peer || mirror.fencings !== seen.mirror.fencings) return undefined
  return { ...stored, mirror: { ...mirror, state: 'current' } }
}

/** Passes the volume to a peer that has every acknowledged write: the primary before a failover, or a current mirror. */
export function decline(stored: VolumeState, seen: VolumeState): VolumeState | undefined {
  const { mirror, promotion } = stored
  if (!isSameTerm(stored, seen) || !mirror) return undefined
  const next = withPrimary(stored, mirror.peer, stored.epoch + 1)
  if (mirror.state === 'current') return { ...next, promotion: { from: stored.primary } }
  if (!isUnaccepted(stored) || promotion?.from !== mirror.peer) return undefined
  // Accepted in advance, so that two unfit nodes do not pass the volume back and forth.
  return { ...next, promotion: { from: stored.primary, accepted: true } }
}

/**
 * `promote --force` without quorum: what `self` notes on disk. It is the primary of that epoch from then on.
 *
 * @param isSealed A sealed primary may write again only in a new epoch.
 */
export function force(
  state: VolumeState,
  self: string,
  { header, link }: Pick<OpenMirror, 'header' | 'link'>,
  isSealed = false,
): NonNullable<MirrorNote['forced']> | { refusal: string } {
  if (self !== state.primary && self !== state.mirror?.peer) return { refusal: `${self} holds no mirror of the volume` }
  if (isConnected({ link })) return { refusal: 'the two mirrors are connected, so the primary can write without force' }
  if (!header.isConsistent) return { refusal: `the mirror on ${self} is incomplete; bring the other node back` }
  const epoch = self === state.primary && !isSealed ? state.epoch : state.epoch + 1
  return { epoch, count: (header.epoch === epoch ? header.outdatedCount : 0) + 1 }
}
