import type { Configuration, ConfigurationTarget } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import {
  attractsVoters,
  avoidsRelay,
  crowding,
  improvesPlacement,
  relayedTo,
  type SitePlace,
} from '../route/voter-placement.ts'
import type { WantedVoters } from './members.ts'

/** What the leader knows of one member, itself included. */
export interface MemberFacts extends SitePlace {
  id: NodeId
  isPublic?: boolean
  joinedForMs: number
  /** How long the member's response to a heartbeat is overdue. 0 for the leader itself. */
  silentForMs: number
  /** How long the member has been responding without interruption, as far as this leader knows. */
  presentForMs: number
  /** Whether the member has the whole log except for entries in flight. */
  isCaughtUp: boolean
  /** The 99th percentile of its log's fsyncs, if known. */
  writeP99Ms?: number
  /** The member's links and whether each is direct (not relayed). Undefined until the member has reported. */
  links?: ReadonlyMap<NodeId, { isDirect: boolean }>
}

export interface VoterRules {
  /** The number of voters that the operator asked for. */
  wantedVoters: WantedVoters
  /**
   * How long a member must have been in the cluster before it can vote. In a cluster of two, it is also how long the
   * older member must be back before it takes the vote again.
   */
  probationMs: number
  /** A voter that is silent for this long is replaced. */
  replaceAfterMs: number
  /** A member that is silent for this long cannot become a voter. */
  presentMs: number
  /** Members whose disk writes take longer than this are chosen last. */
  slowWriteMs: number
}

export const voterRules: VoterRules = {
  wantedVoters: 3,
  probationMs: 120_000,
  replaceAfterMs: 600_000,
  presentMs: 3000,
  slowWriteMs: 100,
}

export interface VoterSelection {
  /** The new configuration, or undefined if no change is needed. */
  target?: ConfigurationTarget & { reason: string }
  /** Members that do not vote although more voters are wanted, and why. */
  heldBack: ReadonlyMap<NodeId, string>
}

/**
 * Selects the voters and makes all other members learners. The number of voters is odd, so there is one voter until
 * three members are eligible. `self` is the leader.
 */
export function chooseVoters(
  self: NodeId,
  current: Configuration,
  members: readonly MemberFacts[],
  rules: VoterRules = voterRules,
): VoterSelection {
  const byId = new Map(members.map((member) => [member.id, member]))
  const staying = current.voters.flatMap((id) => byId.get(id) ?? [])
  const lost = staying.filter((member) => member.silentForMs >= rules.replaceAfterMs && member.id !== self)
  const kept = staying.filter((member) => !lost.includes(member))
  const heldBack = new Map<NodeId, string>()
  const candidates = members.filter(({ id }) => !current.voters.includes(id))
  // The wait keeps a short-lived node from replacing a proven voter. It is skipped with a single voter, whose disk is
  // the only durable copy, and with an even number of voters, which tolerates no more failures than one voter fewer.
  const waits = staying.length >= 3 && staying.length % 2 === 1
  const eligible = candidates.filter((member) => {
    const reason = ineligible(member, waits, rules)
    if (reason !== undefined) heldBack.set(member.id, reason)
    return reason === undefined
  })
  const ranked = rank(self, kept, eligible, heldBack, rules)
  const older = olderOfTwo(ranked, rules)
  const picked =
    older === undefined ? pick([...ranked.kept, ...ranked.chosen, ...lost], rules.wantedVoters, rules) : [older]
  const isSteady = picked.length === current.voters.length && picked.every((id) => current.voters.includes(id))
  const mayMove = isSteady && lost.length === 0
  const voters = (mayMove ? betterPlaced(ranked.kept, candidates, rules) : undefined) ?? picked
  const learners = members.map(({ id }) => id).filter((id) => !voters.includes(id))
  if (voters.length === 0) return { heldBack }
  if (voters.length >= rules.wantedVoters) heldBack.clear()
  const reason = difference(current, voters, learners, lost)
  if (reason === '') return { heldBack }
  return { target: { voters: voters.toSorted(), learners: learners.toSorted(), reason }, heldBack }
}

/** The member that takes over the vote when `self`, the only voter, is about to stop. Undefined if no member can. */
export function chooseSuccessor(
  self: NodeId,
  members: readonly MemberFacts[],
  rules: VoterRules = voterRules,
): NodeId | undefined {
  const own = members.find(({ id }) => id === self)
  // A shop whose server dies with the cluster's only vote has no arbiter. Two nodes in different sites need none.
  const isWellPlaced = ({ site, isHome }: MemberFacts) => members.length <= 2 || isHome || site === own?.site
  const eligible = members.filter(
    (member) => member.id !== self && isWellPlaced(member) && ineligible(member, false, rules) === undefined,
  )
  return rank(self, [], eligible, new Map(), rules).chosen[0]?.id
}

/**
 * The voters after one of them is replaced by a learner in a better site, or by one that needs no relay. Undefined
 * unless all voters respond and the learner is as good in every other respect.
 *
 * @param voters best first
 */
function betterPlaced(
  voters: readonly MemberFacts[],
  learners: readonly MemberFacts[],
  rules: VoterRules,
): NodeId[] | undefined {
  if (voters.some(({ silentForMs, isCaughtUp }) => silentForMs > rules.presentMs || !isCaughtUp)) return undefined
  const isFast = ({ writeP99Ms = 0 }: MemberFacts): boolean => writeP99Ms < rules.slowWriteMs
  const byPlace = (a: MemberFacts, b: MemberFacts): number =>
    crowding(a, voters) - crowding(b, voters) || Number(b.isPublic ?? false) - Number(a.isPublic ?? false)
  const isSteered = [...voters, ...learners].some(attractsVoters)
  const ready = learners.filter((learner) => ineligible(learner, false, rules) === undefined).sort(byPlace)
  // A single voter outside the home site hands its vote over soon. The wait outlasts the stop of a node that lent it.
  const waitMs = voters.length === 1 && learners.length > 1 ? 3 * rules.presentMs : rules.probationMs
  for (const voter of voters.toSorted(byPlace).reverse()) {
    const staying = voters.filter((other) => other !== voter)
    const isRelayed = relayedTo(voter, staying).some((other) => !linkBetween(voter, other, 'direct'))
    const endsRelay = (learner: MemberFacts): boolean =>
      isRelayed && avoidsRelay(learner, voter, voters) && staying.every((one) => linkBetween(learner, one, 'direct'))
    const successor = ready.find(
      (learner) =>
        ((isSteered && improvesPlacement(learner, voter, voters)) || endsRelay(learner)) &&
        (learner.presentForMs >= waitMs || voter.joinedForMs < rules.probationMs) &&
        (isFast(learner) || !isFast(voter)) &&
        (attractsVoters(learner) || learner.isPublic || !voter.isPublic) &&
        linkBetween(learner, voter, 'any') &&
        staying.every((other) => linkBetween(learner, other, linkBetween(voter, other, 'direct') ? 'direct' : 'any')),
    )
    if (successor !== undefined) return [...staying, successor].map(({ id }) => id)
  }
  return undefined
}

/**
 * In a cluster of two, the member that joined first votes. The other one votes only while the first is down, and may be
 * a laptop.
 */
function olderOfTwo({ kept, chosen }: Ranked, rules: VoterRules): NodeId | undefined {
  const [voter, other] = [kept[0], chosen[0]]
  if (voter === undefined || other === undefined || kept.length + chosen.length > 2) return undefined
  if (voter.isHome && !other.isHome) return undefined
  const isSlower = (other.writeP99Ms ?? 0) >= rules.slowWriteMs && (voter.writeP99Ms ?? 0) < rules.slowWriteMs
  // A node that has just started is busy and would slow down writes.
  const isSettled = other.presentForMs >= rules.probationMs
  return other.joinedForMs > voter.joinedForMs && isSettled && !isSlower ? other.id : undefined
}

function ineligible(member: MemberFacts, waits: boolean, rules: VoterRules): string | undefined {
  if (member.silentForMs > rules.presentMs) return 'it does not answer'
  if (!member.isCaughtUp) return 'it has not caught up'
  if (member.links === undefined) return 'it has not reported to the leader'
  if (waits && member.joinedForMs < rules.probationMs) return 'it joined a short while ago'
  return undefined
}

interface Ranked {
  kept: MemberFacts[]
  chosen: MemberFacts[]
}

/**
 * Orders the current voters, leader first, and then the best candidates. Each candidate must be linked to all before
 * it.
 */
function rank(
  self: NodeId,
  kept: readonly MemberFacts[],
  eligible: readonly MemberFacts[],
  heldBack: Map<NodeId, string>,
  rules: VoterRules,
): Ranked {
  const isFast = ({ writeP99Ms = 0 }: MemberFacts) => writeP99Ms < rules.slowWriteMs
  const byQuality = (a: MemberFacts, b: MemberFacts) =>
    Number(b.id === self) - Number(a.id === self) ||
    Number(isFast(b)) - Number(isFast(a)) ||
    directLinks(b) - directLinks(a) ||
    b.joinedForMs - a.joinedForMs ||
    (a.id < b.id ? -1 : 1)
  const sorted = kept.toSorted(byQuality)
  const chosen: MemberFacts[] = []
  let rest = eligible.toSorted(byQuality)
  while (rest.length > 0) {
    const before = [...sorted, ...chosen]
    const isLinked = (member: MemberFacts, only: 'direct' | 'any') =>
      before.every((other) => linkBetween(member, other, only))
    const placed = rest.toSorted(
      (a, b) => Number(isFast(b)) - Number(isFast(a)) || crowding(a, before) - crowding(b, before),
    )
    const next = placed.find((member) => isLinked(member, 'direct')) ?? placed.find((member) => isLinked(member, 'any'))
    if (next === undefined) break
    chosen.push(next)
    rest = rest.filter((member) => member !== next)
  }
  for (const { id } of rest) heldBack.set(id, 'it is not connected with every voter')
  return { kept: sorted, chosen }
}

/** Takes the largest odd number of members up to `wanted`, provided that a quorum of them is responding. */
function pick(ranked: readonly MemberFacts[], wanted: number, rules: VoterRules): NodeId[] {
  const most = Math.min(wanted, ranked.length)
  const picked = ranked.slice(0, most % 2 === 1 ? most : most - 1)
  const heard = picked.filter(({ silentForMs }) => silentForMs <= rules.presentMs)
  return heard.length > picked.length / 2 ? picked.map(({ id }) => id) : []
}

function directLinks({ links }: MemberFacts): number {
  return [...(links?.values() ?? [])].filter(({ isDirect }) => isDirect).length
}

/** A report from either end counts, because a newly connected node has not reported yet. */
function linkBetween(a: MemberFacts, b: MemberFacts, only: 'direct' | 'any'): boolean {
  const links = [a.links?.get(b.id), b.links?.get(a.id)].filter((link) => link !== undefined)
  return only === 'any' ? links.length > 0 : links.some(({ isDirect }) => isDirect)
}

/** Describes the change for the log. Empty if nothing changes. */
function difference(
  current: Configuration,
  voters: readonly NodeId[],
  learners: readonly NodeId[],
  lost: readonly MemberFacts[],
): string {
  const before = new Set([...current.voters, ...current.learners])
  const after = new Set([...voters, ...learners])
  const groups: [string, NodeId[]][] = [
    ['votes', voters.filter((id) => !current.voters.includes(id))],
    ['joined', learners.filter((id) => !before.has(id))],
    ['is no longer a member', [...before].filter((id) => !after.has(id))],
    ['was unreachable for too long', lost.map(({ id }) => id).filter((id) => !voters.includes(id))],
    [
      'is no longer a voter',
      current.voters.filter((id) => learners.includes(id) && !lost.some((member) => member.id === id)),
    ],
  ]
  const said = groups.flatMap(([what, ids]) => ids.toSorted().map((id) => `${id.slice(0, 8)} ${what}`))
  return said.join(', ')
}
