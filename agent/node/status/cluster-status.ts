import { skewToTellMs } from '../../../mesh/clock/cluster-clock.ts'
import type { ConsensusStatus } from '../../../mesh/consensus/consensus.ts'
import type { Membership } from '../../../mesh/identity/membership.ts'
import { describeSinglePoint, singlePoints } from '../../../mesh/link/single-points.ts'
import type { VoterAnswer } from '../../cluster/recovery/recover.ts'
import type { QuorumStatus } from '../../framework/status.ts'

type Members = Pick<Membership, 'member' | 'members' | 'finding'>

/** Who leads, votes and learns, by their names. Pure. */
export function quorumStatus(status: ConsensusStatus, members: Members, voters: readonly VoterAnswer[]): QuorumStatus {
  const { role, term, leader, configuration, heldBack } = status
  return {
    role,
    term,
    leader: leader === null ? null : nameOf(members, leader),
    voters: configuration.voters.map((key) => nameOf(members, key)),
    learners: configuration.learners.map((key) => nameOf(members, key)),
    hasQuorum: leader !== null && voters.filter(({ answers }) => answers).length > voters.length / 2,
    heldBack: heldBack.map(({ id, reason }) => ({ node: nameOf(members, id), reason })),
  }
}

/** Who of the voters does not answer, and what that means. */
function remarkOnVoters(voters: readonly VoterAnswer[]): string | undefined {
  const silent = voters.filter(({ answers }) => !answers).map(({ name }) => name)
  if (silent.length === 0) return undefined
  const answering = voters.length - silent.length
  const majority = Math.floor(voters.length / 2) + 1
  const who = `${answering} of ${voters.length} voters answer here, not ${silent.join(' and ')}`
  if (answering < majority) return `${who}: nothing can be written before a majority does`
  return answering === majority ? `${who}: one more loss stops all writes` : who
}

/** What is not as it should be with the quorum, the clock and how members find each other. Pure. */
export function clusterWarningsOf(
  { leader, skewMs, refused }: Pick<ConsensusStatus, 'leader' | 'skewMs' | 'refused'>,
  members: Members,
  voters: readonly VoterAnswer[],
): string[] {
  const remarks: string[] = []
  const onVoters = remarkOnVoters(voters)
  if (onVoters !== undefined) remarks.push(onVoters)
  else if (leader === null)
    remarks.push('no leader is known yet: nothing can be written before the voters have chosen one')
  if (skewMs !== undefined && Math.abs(skewMs) > skewToTellMs) {
    const side = skewMs > 0 ? 'ahead of' : 'behind'
    remarks.push(`this machine's clock is ${Math.round(Math.abs(skewMs) / 1000)} s ${side} the cluster's: set it right`)
  }
  remarks.push(...refused.map(({ id, reason }) => `${nameOf(members, id)} takes no part: ${reason}`))
  const findable = members.members.flatMap(({ key, name }) => {
    const finding = members.finding(key)
    return finding === undefined ? [] : [{ name, key, ...finding }]
  })
  return [...remarks, ...singlePoints(findable).map(describeSinglePoint)]
}

/** The begin of its key for who is no member any more. */
function nameOf(members: Members, key: string): string {
  return members.member(key)?.name ?? key.slice(0, 8)
}
