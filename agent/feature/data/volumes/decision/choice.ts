/**
 * Chooses from a volume's inventory. Restores, failovers, a primary's start, conversions and the removal of a holder all ask the
 * same question: can the volume continue from one place without leaving newer data behind?
 */
import { type Place, type PlaceVersion, placeText } from '../shared/place.ts'
import { descendsFrom } from './lineage.ts'
import { bestBy } from './node-facts.ts'

export interface Need {
  /** The places from which the volume could continue. */
  accepts(place: Place): boolean
  /** The places whose data would be left behind. By default all others. */
  leaves?(place: Place): boolean
  /** The loss that is allowed: the volume's `maxLoss`, or `any` if a person has confirmed it. By default none. */
  allowedLossSeconds?: number | 'any'
  /** Waits while the place is being verified. */
  isVerified?: boolean
}

export type Choice =
  | { use: Place }
  /** These places may have newer data, or are being verified. Nothing is known yet that a person has to decide. */
  | { wait: Place[] }
  /** These places have data that would be left behind, or are damaged. Empty if no acceptable place has any data. */
  | { ask: Place[] }

export const isUnknown = ({ state }: Place): boolean => state === 'absent' || state === 'unread'

/** Among places with equal data, the earliest in the inventory is used. */
export function choose(inventory: readonly Place[], need: Need): Choice {
  const { accepts, leaves = () => true, allowedLossSeconds: allowed } = need
  const accepted = inventory.filter(accepts)
  const known = accepted.filter((place) => !isUnknown(place))
  const best = bestBy(known, (place) => [
    place.state === 'damaged',
    !place.isCurrent,
    known.filter((other) => isAncestor(place, other) && !isAncestor(other, place)).length,
    place.version?.isDiverged === true,
    -(place.version?.epoch ?? 0),
    -(place.takenAtMs ?? 0),
  ])
  if (!best) return accepted.length > 0 ? { wait: accepted } : { ask: [] }
  if (allowed === 'any') return { use: best }
  if (best.state === 'damaged') return { ask: [best] }
  const lossSeconds = best.isCurrent ? 0 : best.lossSeconds
  const isAllowed = allowed !== undefined && lossSeconds !== undefined && lossSeconds <= allowed
  const newer = isAllowed ? [] : inventory.filter((place) => place !== best && leaves(place) && mayBeNewer(place, best))
  const present = newer.filter((place) => !isUnknown(place))
  if (present.length > 0) return { ask: present }
  if (newer.length > 0) return { wait: newer }
  return need.isVerified && best.isVerifying ? { wait: [best] } : { use: best }
}

/** Whether `place` may have acknowledged writes that `chosen` lacks. Clocks are not consulted. */
function mayBeNewer(place: Place, chosen: Place): boolean {
  if (place.kind === 'backup') return false
  if (place.kind === 'diverged' || place.kind === 'trash') return true
  if (place.kind === 'copy' && place.state === 'unread') return true
  if (place.kind === 'copy' && place.version && chosen.version)
    return !place.version.isDiverged && !isAncestor(place, chosen)
  return !chosen.isCurrent
}

function isAncestor({ version: one }: Place, { version: other }: Place): boolean {
  if (!one || !other) return false
  const { writer, sequence } = one
  return writer && other.lineage ? descendsFrom(other.lineage, { writer, sequence }) : isEarlier(one, other)
}

/** Counters can repeat, so they decide only for a version without a writer, such as `noVersion`. */
const isEarlier = (one: PlaceVersion, other: PlaceVersion): boolean =>
  (one.epoch - other.epoch || one.sequence - other.sequence) <= 0

/** Says what is awaited, and the command that gives it up. */
export function waitText(places: readonly Place[]): string {
  const absent = places.filter(({ state }) => state === 'absent')
  const [first] = absent
  if (!first) return `waiting until ${places.map(placeText).join(' and ')} can be read`
  const listed = [...absent.slice(0, 3).map(placeText), ...(absent.length > 3 ? [`${absent.length - 3} more`] : [])]
  const awaited = `waiting for ${listed.join(' and ')}, which may have newer data`
  return `${awaited}: start ${first.node} and let it join, or give it up with skein node remove ${first.node} --force`
}

/** Says which data a person has to decide on, and how to use it. `pvc` is NAMESPACE/NAME. */
export function askText([place]: readonly Place[], pvc: string): string {
  if (!place) return 'no node has its data'
  const { kind, name, node } = place
  const promote = `use it with skein volumes promote ${pvc} --to ${node}`
  const clone = `read it with skein volumes clone ${pvc} --to NEW-PVC`
  const orphan = `${clone} --from-orphan ${name} on ${node}, or delete it with skein volumes purge ${name} --orphan --node ${node}`
  const advice: Record<Place['kind'], string> = {
    folder: `${promote}, or move it away`,
    image: name
      ? `if the PVC has no folder on ${node}, use it with skein volumes convert ${pvc} --class CLASS; otherwise ${orphan}`
      : `see skein volumes show ${pvc}`,
    mirror: `${promote} --force`,
    copy: promote,
    orphan,
    diverged: `${clone} --diverged ${name} --node ${node}, or delete it with skein volumes purge ${pvc} --diverged ${name}`,
    trash: `get it back with skein volumes undelete ${name} --node ${node}, or delete it with skein volumes purge`,
    backup: 'choose another backup',
  }
  return `${placeText(place)} ${place.state === 'damaged' ? 'is damaged' : 'may have newer data'}: ${advice[kind]}`
}
