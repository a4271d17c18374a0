/**
 * Who may write a mirrored volume. A write is acknowledged only if both nodes have it, or if the peer cannot become the primary
 * without force: because the Volume calls it outdated, or because its own disk says so. DESIGN.md has the argument.
 */
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { withPrimary } from '../decision/primary-change.ts'
import type { DiskState } from '../holder/decisions.ts'

/** The kernel's state on one node. */
export interface MirrorDevice {
  isPrimary: boolean
  /** `outdated` after a graceful disconnect from a primary, `inconsistent` until a resync ends. Both survive a reboot. */
  disk: 'consistent' | 'outdated' | 'inconsistent' | 'failed'
  /** `down` after a reboot. While `waiting`, the kernel reconnects by itself. `degraded` is connected with an unusable disk. */
  link: 'down' | 'waiting' | 'resyncing' | 'degraded' | 'in-sync'
  isPeerPrimary: boolean
  /** The peer was outdated or inconsistent when last seen. Losing such a peer freezes nothing. Survives a reboot. */
  isPeerBehind: boolean
  /** The primary has lost its peer, and completes no I/O until it is resumed or connected again. */
  isFrozen: boolean
}

/** On each node's disk. */
export interface MirrorNote {
  /** The node for which the connection was last set up. Written before connecting. */
  peer?: string | undefined
  /** The primary may write alone in this epoch. Written after a fencing, and removed before any attempt at `markCurrent`. */
  aloneEpoch?: number | undefined
  /** Written by the peer before it connects. It cannot be promoted until the primary returns this value, being in sync. */
  ticket?: string | undefined
  /** An administrator forced this node to be the primary of this epoch, without quorum. */
  forcedEpoch?: number | undefined
}

export type PrimaryStep =
  /** Drop the connection without telling the peer. */
  | 'disconnect'
  /** Store `decline`. This node's data is not fit to be written to. */
  | 'decline'
  /** Store `fence`, then note `aloneEpoch`. Without quorum, do `offer` instead if `mayOffer`. */
  | 'fence'
  | 'promote'
  | 'resume'
  /** Disconnect, have the peer accept an offer, resume if it is the noted `peer`, note `peer`, and connect. */
  | 'offer'
  /** Fetch the peer's ticket, check again for `in-sync`, return the ticket, remove `aloneEpoch`, and store `markCurrent`. */
  | 'confirm'
  | 'wait'

export const isConnected = ({ link }: MirrorDevice): boolean => link !== 'down' && link !== 'waiting'

/** Whether this node knows of no acknowledged write that it lacks. The Volume must also call it `current`. */
export function mayPromote(device: Pick<MirrorDevice, 'disk'>, note: MirrorNote): boolean {
  return device.disk === 'consistent' && note.ticket === undefined
}

/** An outdated disk is a crash-consistent earlier version. A partly resynchronized disk is no version at all. */
export function mayForce({ disk }: Pick<MirrorDevice, 'disk'>): boolean {
  return disk === 'consistent' || disk === 'outdated'
}

/** The next step of the node that `state` names as primary, also after a reboot. `state` may be stale. One step at a time. */
export function primaryStep(state: VolumeState, device: MirrorDevice, note: MirrorNote): PrimaryStep {
  const isTakingOver = isUnaccepted(state) && note.aloneEpoch !== state.epoch
  const isWrongLink = isTakingOver || device.isPeerPrimary || note.peer !== state.mirror?.peer
  if (device.link !== 'down' && isWrongLink) return 'disconnect'
  if (!isFit(state, device, note)) return device.link === 'resyncing' ? 'wait' : 'decline'
  if (isTakingOver) return 'fence'
  if (!device.isPrimary) return isConnected(device) || mayWriteAlone(state, device, note) ? 'promote' : 'fence'
  if (device.isFrozen && isConnected(device)) return 'wait'
  if (device.isFrozen) return mayWriteAlone(state, device, note) ? 'resume' : 'fence'
  if (isUnaccepted(state)) return 'fence'
  if (device.link === 'in-sync') return 'confirm'
  if (state.mirror?.state === 'current') return 'fence'
  return mayOffer(state, device) ? 'offer' : 'wait'
}

/**
 * Replaces `primaryStep` once writes have stopped for a handover. An offer would give the successor a ticket that nobody returns,
 * so a lost connection is fenced instead, which cancels the handover.
 */
export function sealedStep({ handover, mirror }: VolumeState, device: MirrorDevice, note: MirrorNote): PrimaryStep {
  if (!handover || handover.flushed || mirror?.state !== 'current' || !mayPromote(device, note)) return 'wait'
  if (device.link === 'in-sync') return 'confirm'
  return device.link === 'resyncing' ? 'wait' : 'fence'
}

const isUnaccepted = ({ promotion }: VolumeState): boolean => promotion !== undefined && !promotion.accepted

export function isFit(state: VolumeState, device: Pick<MirrorDevice, 'disk'>, note: MirrorNote): boolean {
  return state.promotion?.forced || note.forcedEpoch === state.epoch ? mayForce(device) : mayPromote(device, note)
}

function mayWriteAlone(state: VolumeState, device: MirrorDevice, note: MirrorNote): boolean {
  return note.aloneEpoch === state.epoch || device.isPeerBehind || note.peer === undefined
}

/** Such a device has outlived only the agent, so its disk has not gone back in time. */
export const isInUse = (device: MirrorDevice | undefined): boolean =>
  device !== undefined && (device.isPrimary || isConnected(device))

/** An offer lets the peer be overwritten, so none is made while the volume may still go back to the peer. */
export function mayOffer(state: VolumeState, device: MirrorDevice): boolean {
  if (!state.mirror || isUnaccepted(state) || isConnected(device)) return false
  // Until a promotion begins a new generation, DRBD would take a crashed former primary as the source.
  return device.isPrimary || state.mirror.state === 'current'
}

/** Whether `self` becomes the target of the offering node. It then disconnects, notes a new ticket and `peer`, and connects. */
export function acceptsOffer(
  state: VolumeState,
  self: { name: string; diskEpoch: number; device: MirrorDevice },
  offer: { from: string; epoch: number },
): boolean {
  const isExpected = state.primary === offer.from && state.mirror?.peer === self.name && state.epoch === offer.epoch
  return isExpected && self.diskEpoch <= offer.epoch && !self.device.isPrimary
}

// The next three return what to store by compare-and-swap, or undefined if the step has lost.
// `seen` is the state on which the step was decided.

const isSameTerm = (stored: VolumeState, seen: VolumeState): boolean =>
  stored.epoch === seen.epoch && stored.primary === seen.primary

/** Also changes a mirror that is outdated already, so that a late `markCurrent` fails. */
export function fence(stored: VolumeState, seen: VolumeState): VolumeState | undefined {
  if (!isSameTerm(stored, seen)) return undefined
  const { mirror, promotion } = stored
  return {
    ...stored,
    ...(mirror && { mirror: { ...mirror, state: 'outdated', fencings: mirror.fencings + 1 } }),
    ...(promotion && { promotion: { ...promotion, accepted: true } }),
  }
}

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

/** `promote --force` without quorum: the epoch in which `self` is the primary from now on, and what it notes on disk. */
export function force(
  state: VolumeState,
  self: string,
  device: MirrorDevice,
): { epoch: number; note: MirrorNote } | { refusal: string } {
  if (self !== state.primary && self !== state.mirror?.peer) return { refusal: `${self} holds no mirror of the volume` }
  if (isConnected(device)) return { refusal: 'the two mirrors are connected, so the primary can write without force' }
  if (!mayForce(device)) return { refusal: `the mirror on ${self} is incomplete; bring the other node back` }
  const epoch = self === state.primary ? state.epoch : state.epoch + 1
  return { epoch, note: { forcedEpoch: epoch, aloneEpoch: epoch, ticket: undefined } }
}

/** Whether a former half of a mirror is known to have no acknowledged write that the present primary lacks. */
export function isDuplicate(
  { promotion, confirmedEpoch = 0 }: VolumeState,
  self: string,
  { primaryEpoch, sealedAt, uncheckedEpoch }: DiskState,
  note: MirrorNote,
): boolean {
  if (promotion?.forced || uncheckedEpoch !== undefined || note.peer === undefined) return false
  if (primaryEpoch === undefined) return true
  return (
    note.aloneEpoch === undefined &&
    confirmedEpoch <= primaryEpoch &&
    (sealedAt !== undefined || promotion?.from === self)
  )
}

/** DRBD's names for the versions of a disk. A node begins a new generation when it starts to write alone. */
export interface Generations {
  current: string
  /** The generation since which changed blocks are tracked, and earlier ones. */
  earlier: string[]
}

/** Split brain: whether the peer has a version from which the primary's does not descend. It must be kept before a resync. */
export function hasDiverged(device: MirrorDevice, own: Generations, primary: Generations): boolean {
  return mayForce(device) && !descendsFrom(primary, own)
}

export function descendsFrom(later: Generations, { current }: Generations): boolean {
  return later.current === current || later.earlier.includes(current)
}
