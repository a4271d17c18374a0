/** Decides which site each node belongs to. Pure. DESIGN.md explains the rules. */

/** What the leader recorded on a Node when it last labelled it. */
export interface Assignment {
  site: string
  /** `flag` and `label` name one node. `rename` names a site, so a node that moves leaves the name behind. */
  namedBy?: 'flag' | 'label' | 'rename'
  /** The router behind which the node belongs to this site. */
  router?: string
  /** The node's site before this one. */
  previous?: string
}

export interface SiteMember {
  name: string
  /** The names of the members that it sees on its local network. */
  neighbours: readonly string[]
  isGone: boolean
  router?: string
  /** Its `--site`. */
  flag?: string
  /** The present value of its site label. */
  label?: string
  /** A namespace is bound to the site of that label. */
  isBound?: boolean
  /** It has a volume or a replica of such a namespace. */
  holdsData?: boolean
  assigned?: Assignment
}

export interface Proposal {
  assignment: Assignment
  /** It is applied after it has stayed the same for this long. */
  settleMs: number
  /** It seems to be in another place, and stays in its site only because of its data. */
  isHeldBack?: boolean
}

/** `partial` is longer than the time for which a node still lists a neighbour that has left. */
export const settleMs = { alone: 3000, change: 15_000, partial: 150_000 }

/** @param members oldest first */
export function discoverSites(members: readonly SiteMember[]): Map<string, Proposal> {
  const proposals = new Map<string, Proposal>()
  const taken = new Set(members.flatMap((member) => [member.label, member.flag]))
  for (const network of networksOf(members)) {
    const others = members.filter((member) => !network.includes(member))
    const rooted = network.filter((member) => isAnchored(member, others) || !hasLeft(member, network, others))
    const named = rooted.filter((member) => isAnchored(member, others) || isNamed(member, members, network))
    const fallback = commonSite(rooted, others) ?? automaticName(network[0]!.name, taken)
    taken.add(fallback)
    const siteFor = (member: SiteMember): string => {
      if (named.includes(member) || (member.isGone && member.label)) return ownName(member) ?? member.label!
      // A server that arrives with a name does not rename the site that it arrives in.
      const isResident = member.label !== undefined && !hasMoved(member)
      const source = named.find((one) => !hasMoved(one)) ?? (isResident ? undefined : named[0])
      return source === undefined ? fallback : (ownName(source) ?? source.label!)
    }
    const sites = network.map(siteFor)
    const isUniform = new Set(sites).size === 1
    const isComplete = network.every((a) => network.every((b) => a === b || areNeighbours(a, b)))
    for (const [index, member] of network.entries()) {
      const site = sites[index]!
      const assignment = assignmentOf(member, site, network, isUniform && !mayHaveLeft(member, others))
      const isRenamed = network.some((one) => ownName(one) === site && one.assigned?.site !== site)
      let delayMs = isComplete ? settleMs.change : settleMs.partial
      if (isRenamed && (isComplete || ownName(member))) delayMs = 0
      else if (member.label === undefined) delayMs = network.length === 1 && others.length > 0 ? settleMs.alone : 0
      else if (site === member.label && !hasMoved(member)) delayMs = 0
      // The server that seems to have stayed may have died, which is noticed later than a new router.
      const isLeaving = !ownName(member) && seemsToLeaveBoundSite(member, others)
      if (isLeaving && site !== member.label) delayMs = settleMs.partial
      proposals.set(member.name, { assignment, settleMs: delayMs, isHeldBack: isLeaving && member.holdsData })
    }
  }
  return proposals
}

function assignmentOf(
  member: SiteMember,
  site: string,
  network: readonly SiteMember[],
  isSettled: boolean,
): Assignment {
  const { assigned, flag, router } = member
  const stays = assigned?.site === site
  const isRenamed = network.some((one) => one.assigned?.site === site && one.assigned.namedBy === 'rename')
  const bySite = isRenamed ? 'rename' : undefined
  return {
    site,
    namedBy: flag ? 'flag' : ownName(member) ? 'label' : bySite,
    router: stays && !isSettled ? (assigned.router ?? router) : (router ?? (stays ? assigned.router : undefined)),
    previous: stays ? assigned.previous : assigned?.site,
  }
}

/** The name that an administrator gave to this very node. */
function ownName({ flag, label, assigned }: SiteMember): string | undefined {
  return flag ?? (label !== assigned?.site || assigned?.namedBy === 'label' ? label : undefined)
}

const differ = (a: string | undefined, b: string | undefined): boolean => a !== undefined && b !== undefined && a !== b

/** It is behind another router than before: it was moved, or the router was replaced. */
export function hasMoved({ router, assigned }: SiteMember): boolean {
  return differ(router, assigned?.router)
}

/** A site with bound namespaces loses a node only if that node seems to have left, and holds none of their data. */
function isAnchored(member: SiteMember, others: readonly SiteMember[]): boolean {
  return member.isBound === true && (member.holdsData === true || !seemsToLeaveBoundSite(member, others))
}

/** It has moved, and another node of its site is heard to have stayed. */
function seemsToLeaveBoundSite(member: SiteMember, others: readonly SiteMember[]): boolean {
  const hasStayed = (other: SiteMember): boolean => other.label === member.label && !other.isGone && !hasMoved(other)
  return member.isBound === true && hasMoved(member) && others.some(hasStayed)
}

/** Whether a node of its site may still be behind its former router. */
function mayHaveLeft(member: SiteMember, others: readonly SiteMember[]): boolean {
  const { label, assigned } = member
  return !ownName(member) && others.some((other) => other.label === label && other.router === assigned?.router)
}

/** Whether its site is known to be somewhere else. Only nodes that are heard count as evidence. */
function hasLeft(member: SiteMember, network: readonly SiteMember[], others: readonly SiteMember[]): boolean {
  const { label, router } = member
  if (ownName(member) || network.some((one) => label !== undefined && ownName(one) === label)) return false
  const isElsewhere = (other: SiteMember): boolean => !other.isGone && differ(other.router, router)
  const owners = others.filter((other) => label !== undefined && ownName(other) === label)
  const isAdopted = member.assigned?.namedBy !== 'rename' && !network.some(({ name }) => label === `site-${name}`)
  if (isAdopted && owners.length > 0 && owners.every(isElsewhere)) return true
  const haveMoved = network.every((one) => one.label !== label || hasMoved(one))
  return haveMoved && others.some((other) => other.label === label && isElsewhere(other) && !hasMoved(other))
}

/** Whether an administrator chose its site's name, so that its neighbours do not change it. */
function isNamed(member: SiteMember, members: readonly SiteMember[], network: readonly SiteMember[]): boolean {
  const { label, assigned } = member
  if (ownName(member)) return true
  if (label === undefined) return false
  const owns = (one: SiteMember): boolean => ownName(one) === label
  return hasMoved(member) ? network.some(owns) : assigned?.namedBy === 'rename' || members.some(owns)
}

/** The site of those who were here first: not moved, then the most nodes, then the oldest. */
function commonSite(network: readonly SiteMember[], others: readonly SiteMember[]): string | undefined {
  const size = ({ label }: SiteMember): number => network.filter((one) => one.label === label).length
  const isSplit = ({ label }: SiteMember): boolean => others.some((other) => other.label === label && !other.isGone)
  const isNewcomer = (member: SiteMember): boolean => (member.router ? hasMoved(member) : isSplit(member))
  const labelled = network.filter(({ label }) => label !== undefined)
  return labelled.sort((a, b) => Number(isNewcomer(a)) - Number(isNewcomer(b)) || size(b) - size(a))[0]?.label
}

function automaticName(nodeName: string, taken: ReadonlySet<string | undefined>): string {
  const words = `site-${nodeName}`.slice(0, 56).split(/[.-]/)
  const base = words.filter(Boolean).join('-')
  let name = base
  for (let number = 2; taken.has(name); number++) name = `${base}-${number}`
  return name
}

/** Groups the members that see each other, directly or through others. Each group is ordered like `members`. */
function networksOf(members: readonly SiteMember[]): SiteMember[][] {
  const open = new Set(members)
  return members.flatMap((first) => {
    if (!open.delete(first)) return []
    const found = new Set([first])
    for (const member of found) {
      for (const other of open) if (areNeighbours(member, other) && open.delete(other)) found.add(other)
    }
    return [members.filter((member) => found.has(member))]
  })
}

/** One side's word is enough for a first label. It cannot join two sites, because a list may be out of date. */
function areNeighbours(a: SiteMember, b: SiteMember): boolean {
  const [aSees, bSees] = [a.neighbours.includes(b.name), b.neighbours.includes(a.name)]
  if (a.label === undefined || b.label === undefined) return aSees || bSees
  if (a.isGone || b.isGone) return false
  // A node that has just restarted has not heard its neighbours yet.
  return a.label === b.label && !differ(a.router, b.router) ? aSees || bSees : aSees && bSees
}
