/** Which sites the voters should be in. The leader selects voters by it, and the tree keeps its candidates linked. Pure. */
import { needsRelay, type Reach } from '../link/reach.ts'

export interface SitePlace {
  /** Members with the same value fail and are cut off together. */
  site?: string
  /** Its site should have as many voters as it can hold. */
  isHome?: boolean
  /** A rack or power feed. Members that have one are preferred even to the home site, and spread evenly. */
  zone?: string
  /** What it has announced about its network. */
  reach?: Reach
}

/** Without a home site or zones, working voters do not move only to spread them. */
export const attractsVoters = ({ isHome, zone }: SitePlace): boolean => isHome === true || zone !== undefined

/** Keeps even a zone with all voters ahead of the home site. */
const emptyZone = -100

/** How badly a member fits beside these voters: by their number in its zone, then -1 in the home site, then by their number in its site. */
export function crowding(member: SitePlace, voters: readonly SitePlace[]): number {
  const { zone } = member
  if (zone !== undefined) {
    const sharing = voters.filter((voter) => voter !== member && voter.zone === zone)
    // The home site only breaks a tie.
    return emptyZone + 2 * sharing.length - Number(member.isHome === true)
  }
  if (member.isHome) return -1
  return voters.filter((voter) => voter !== member && voter.site !== undefined && voter.site === member.site).length
}

/** Whether the voters are placed better if `learner` replaces `voter`. A series of such replacements always ends. */
export function improvesPlacement(learner: SitePlace, voter: SitePlace, voters: readonly SitePlace[]): boolean {
  if (learner.site === undefined || voter.site === undefined) return false
  const staying = voters.filter((other) => other !== voter)
  return crowding(learner, staying) < crowding(voter, staying)
}

/** The voters of other sites to which the member's NAT allows no direct path. */
export function relayedTo<T extends SitePlace>(member: SitePlace, voters: readonly T[]): T[] {
  return voters.filter(({ site, reach = {} }) => site !== member.site && needsRelay(member.reach ?? {}, reach))
}

/**
 * Whether the voters need fewer relays, and are spread no worse, if `learner` replaces `voter`. A learner whose NAT has
 * random ports never qualifies, so a port mapping or an IPv6 route that comes and goes cannot move a vote back and forth.
 */
export function avoidsRelay(learner: SitePlace, voter: SitePlace, voters: readonly SitePlace[]): boolean {
  if (learner.site === undefined || voter.site === undefined || learner.reach?.hasRandomPorts) return false
  const staying = voters.filter((other) => other !== voter)
  return relayedTo(voter, staying).length > 0 && crowding(learner, staying) <= crowding(voter, staying)
}
