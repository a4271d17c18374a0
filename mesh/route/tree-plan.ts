import type { PeerKey } from '../link/links.ts'
import { attractsVoters, avoidsRelay, crowding, improvesPlacement, type SitePlace } from './voter-placement.ts'

/** What the replicated state says about a member's place in the network. */
export interface PlacedMember extends SitePlace {
  key: PeerKey
  /** It has a verified public address. Its line is assumed to be unmetered. */
  isPublic: boolean
  /** Others can dial it by WebSocket. */
  listens: boolean
  /** A rendezvous responds to it, so its UDP is not blocked. */
  hasRendezvous: boolean
  /** The members that it sees on its local network. */
  neighbours: readonly PeerKey[]
  /** The leader has not reached it for a while. */
  isGone: boolean
}

export interface TreeInput {
  /** In the order of their member numbers, so that a new member does not move the others. */
  members: readonly PlacedMember[]
  voters: readonly PeerKey[]
  wantedVoters: number
}

/** One member's part of the tree. */
export interface TreePlace {
  /** The members through which it should reach the voters, best first. Empty for a voter. */
  uplinks: PeerKey[]
  /**
   * The order in which it prefers parents: its uplinks, and the gone members that they replace. After a common outage, a
   * member that catches up reads that its parents are gone before it reads that they are back.
   */
  ranking: PeerKey[]
  /** The links that it keeps open, including those to its uplinks. */
  standing: Set<PeerKey>
}

/** A child costs its parent's uplink about 3 MB a day, including a backup link. These limits keep a site within its budget. */
const childrenPerVoterSite = 6
const childrenPerSite = 2
/** Learners that stay linked to all voters, because only such a learner can become a voter. More when one is needed. */
const [spareLearners, candidateLearners] = [1, 6]
/** Further learners that are linked to all voters while a vote should move to their site. */
const placedLearners = 2

/** The members that share a local network, in the order of their numbers. */
type Site = readonly PlacedMember[]

/**
 * Chooses a member's standing links. Every member computes this from the same state. The result is only a preference:
 * `RouteTable` uses whichever links work.
 */
export function placeInTree(self: PeerKey, input: TreeInput): TreePlace {
  const sites = sitesOf(input.members)
  const site = sites.find((members) => members.some(({ key }) => key === self)) ?? []
  const own = site.find(({ key }) => key === self)
  const uplinks = own === undefined || input.voters.includes(self) ? [] : uplinksOf(own, site, sites, input)
  const standing = new Set([...uplinks, ...(own?.neighbours ?? []), ...voterLinks(self, input)])
  // Without UDP, others can only reach it through a member that it is connected to.
  const relay = own !== undefined && lacksUdp(own, input) ? listenersOf(input)[0] : undefined
  if (relay !== undefined) standing.add(relay)
  standing.delete(self)
  const usual = uplinks.length === 0 ? [] : usualUplinks(own!, site, sites, input)
  const isGone = (key: PeerKey): boolean => input.members.some((member) => member.key === key && member.isGone)
  const ranking = new Set([...usual.filter((key) => uplinks.includes(key) || isGone(key)), ...uplinks])
  return { uplinks, ranking: [...ranking], standing }
}

/** The uplinks that a member would have if nobody were gone. */
function usualUplinks(own: PlacedMember, site: Site, sites: readonly Site[], input: TreeInput): PeerKey[] {
  const copies = new Map(input.members.map((member) => [member, { ...member, isGone: false }]))
  const whole = sites.map((members) => members.map((member) => copies.get(member)!))
  return uplinksOf(copies.get(own)!, whole[sites.indexOf(site)]!, whole, { ...input, members: [...copies.values()] })
}

/** Groups members that see each other on a local network. */
export function sitesOf(members: readonly PlacedMember[]): Site[] {
  const placed = new Set<PlacedMember>()
  const positions = new Map(members.map(({ key }, at) => [key, at]))
  // For each member, the positions of itself and of those that it sees or that see it.
  const nearby = members.map((_, at) => new Set([at]))
  for (const [at, { neighbours }] of members.entries()) {
    for (const other of neighbours.flatMap((key) => positions.get(key) ?? [])) {
      nearby[at]!.add(other)
      nearby[other]!.add(at)
    }
  }
  return members.flatMap((first, at) => {
    if (placed.has(first)) return []
    const site = [...nearby[at]!]
      .sort((a, b) => a - b)
      .map((other) => members[other]!)
      .filter((member) => member === first || (!placed.has(member) && seeEachOther(first, member)))
    for (const member of site) placed.add(member)
    return [site]
  })
}

/** The others stop listing a member that is gone. It stays in its site, so that the tree does not change. */
function seeEachOther(a: PlacedMember, b: PlacedMember): boolean {
  const [aSees, bSees] = [a.neighbours.includes(b.key), b.neighbours.includes(a.key)]
  return (aSees && (bSees || a.isGone)) || (bSees && b.isGone)
}

/** A site has two links to the outside, on two servers if it has two. Its other servers use those two as gateways. */
function uplinksOf(own: PlacedMember, site: Site, sites: readonly Site[], input: TreeInput): PeerKey[] {
  const isVoter = ({ key }: PlacedMember): boolean => input.voters.includes(key)
  const live = site.filter((member) => member === own || !member.isGone)
  const [first, second] = [...live.filter(isVoter), ...live.filter((member) => !isVoter(member))] as [
    PlacedMember,
    PlacedMember?,
  ]
  if (own !== first && own !== second) return [first.key, second!.key]
  const [primary, backup] = outsideUplinks(site, sites, input)
  const uplinks = own === first ? [primary, second?.key ?? backup] : [first.key, isVoter(first) ? primary : backup]
  return uplinks.filter((key) => key !== undefined)
}

/** The members of other sites that a site should link to, best first. */
function outsideUplinks(site: Site, sites: readonly Site[], input: TreeInput): PeerKey[] {
  const { members, voters } = input
  const hasVoter = (one: Site): boolean => one.some(({ key }) => voters.includes(key))
  const isHub = (one: Site): boolean => one.some(({ isPublic }) => isPublic)
  const hubs = members.filter(({ isPublic }) => isPublic).map(({ key }) => key)
  const roots = members.filter(({ key }) => voters.includes(key)).map(({ key }) => key)
  const publicRoots = roots.filter((key) => hubs.includes(key))
  const privateRoots = roots.filter((key) => !hubs.includes(key))
  const leaves = sites.filter((one) => !hasVoter(one) && !isHub(one))
  const turn = sites.indexOf(site)
  let choices: PeerKey[]
  if (site.every((member) => lacksUdp(member, input))) choices = rotated(listenersOf(input), turn)
  else if (!leaves.includes(site)) choices = [...rotated(publicRoots, turn), ...rotated(privateRoots, turn)]
  else {
    const rootSites = sites.filter((one) => hasVoter(one) && !isHub(one)).length
    const parents = leaves.filter((one) => one === site || !one.every((member) => lacksUdp(member, input)))
    const tree = treeParents(parents, parents.indexOf(site), privateRoots, rootSites * childrenPerVoterSite)
    choices = [...rotated(hubs, turn), ...tree, ...rotated(roots, turn)]
  }
  const usable = new Set(members.flatMap((member) => (member.isGone || site.includes(member) ? [] : member.key)))
  return [...new Set(choices)].filter((key) => usable.has(key))
}

/** The first `rootSlots` sites are children of voters, and the others are children of earlier sites. */
function treeParents(sites: readonly Site[], place: number, roots: readonly PeerKey[], rootSlots: number): PeerKey[] {
  if (place < rootSlots || rootSlots === 0) return rotated(roots, place)
  const parent = Math.floor((place - rootSlots) / childrenPerSite)
  // Neighbours in the list are below different voters.
  const nearby = [parent, parent + 1, parent + 2].filter((index) => index < place)
  return nearby.flatMap((index) => sites[index]!.find(({ isGone }) => !isGone)?.key ?? [])
}

/** Voters are linked to each other and to the learners that would replace one of them. */
function voterLinks(self: PeerKey, { members, voters, wantedVoters }: TreeInput): readonly PeerKey[] {
  if (voters.includes(self)) return voters
  const live = members.filter(({ isGone }) => !isGone)
  const learners = live.filter(({ key }) => !voters.includes(key))
  const isShort = live.length - learners.length < wantedVoters
  const voting = live.filter(({ key }) => voters.includes(key))
  const ranked = learners.toSorted((a, b) => Number(b.isPublic) - Number(a.isPublic))
  const isSteered = members.some(attractsVoters)
  const isBetter = (learner: PlacedMember, voter: PlacedMember): boolean =>
    (isSteered && improvesPlacement(learner, voter, voting)) || avoidsRelay(learner, voter, voting)
  const wellPlaced = ranked
    .filter((learner) => isShort || voting.some((voter) => isBetter(learner, voter)))
    .sort((a, b) => crowding(a, voting) - crowding(b, voting))
    .slice(0, placedLearners)
  const candidates = [...ranked.slice(0, isShort ? candidateLearners : spareLearners), ...wellPlaced].map(
    ({ key }) => key,
  )
  return candidates.includes(self) ? [...voters, ...candidates] : []
}

function listenersOf({ members }: TreeInput): PeerKey[] {
  const listeners = members.filter(({ listens, isGone }) => listens && !isGone)
  return listeners.toSorted((a, b) => Number(b.isPublic) - Number(a.isPublic)).map(({ key }) => key)
}

/** In a routed private network no member has a rendezvous or listens, and UDP works. */
function lacksUdp(member: PlacedMember, input: TreeInput): boolean {
  return !member.hasRendezvous && !member.listens && input.members.some(({ listens }) => listens)
}

function rotated<T>(items: readonly T[], by: number): T[] {
  return items.map((_, index) => items[(index + by) % items.length]!)
}
