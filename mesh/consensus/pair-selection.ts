import { type PairFacts, pairVoters } from '../pair/pair-voters.ts'
import { type Configuration, membersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import { chooseVoters, type MemberFacts, type VoterRules, type VoterSelection } from './voter-selection.ts'

export interface PairSource {
  arbiter(memberCount: number): PairFacts['arbiter']
  isLeaving(id: NodeId): boolean
}

/** `chooseVoters`, except that two members with an arbiter both vote. */
export function chooseVotersOrPair(
  self: NodeId,
  configuration: Configuration,
  members: readonly MemberFacts[],
  rules: VoterRules,
  pair: PairSource,
): VoterSelection {
  const ordinary = chooseVoters(self, configuration, members, rules)
  const { pairing } = configuration
  if (pairing ? (ordinary.target?.voters.length ?? 0) >= 3 : members.length !== 2) return ordinary
  const ids = members.map(({ id }) => id)
  const isLeaving = (id: NodeId): boolean => !ids.includes(id) || pair.isLeaving(id)
  // Each takeover interrupts writes, so a partner on a flapping link has to stay for a while first.
  const isReady = ({ id, isCaughtUp, silentForMs, presentForMs }: MemberFacts): boolean =>
    isCaughtUp &&
    silentForMs <= rules.presentMs &&
    (configuration.voters.includes(id) || (!pairing && presentForMs >= 2 * rules.presentMs))
  const ready = members
    .flatMap((member) => (isReady(member) && !isLeaving(member.id) ? [member.id] : []))
    .sort((a, b) => Number(b === self) - Number(a === self))
  const arbiter = rules.wantedVoters > 1 ? pair.arbiter(members.length) : undefined
  const target = pairVoters({ configuration, ready, isLeaving, arbiter })
  if (!pairing && target.arbiter === undefined) return ordinary
  const { heldBack } = ordinary
  const learners = ids.filter((id) => !target.voters.includes(id))
  const keepsVoters = target.voters.length === configuration.voters.length
  if (keepsVoters && `${[...target.voters, ...learners].sort()}` === `${membersOf(configuration)}`) return { heldBack }
  const reason = keepsVoters ? 'the members have changed' : pairing ? 'one server votes alone' : 'both servers vote'
  return { target: { ...target, learners, reason }, heldBack }
}
