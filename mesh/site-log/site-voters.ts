import { type PairFacts, pairVoters } from '../pair/pair-voters.ts'
import type { Configuration, ConfigurationTarget } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'

export interface Member {
  id: NodeId
  silentForMs: number
  /** It responds and has caught up. */
  isReady: boolean
  isLeaving: boolean
  /** The member with the highest weight gets the only vote. */
  weight: number
  /** Three voters are in three different zones if that is possible. */
  zone?: string | undefined
}

/** One of three voters is replaced after this time, if the site has a further server. */
const replaceAfterMs = 60_000

/** The next configuration, or undefined if the current one is right. */
export function siteVoters(
  configuration: Configuration,
  members: readonly Member[],
  arbiter: PairFacts['arbiter'],
): ConfigurationTarget | undefined {
  const votes = ({ id }: Member): boolean => configuration.voters.includes(id)
  const idsOf = (some: readonly Member[]): NodeId[] => some.map(({ id }) => id)
  const ready = idsOf(
    members
      .filter(({ isReady, isLeaving }) => isReady && !isLeaving)
      .sort((a, b) => b.weight - a.weight || Number(votes(b)) - Number(votes(a))),
  )
  const choose = (): Omit<ConfigurationTarget, 'learners'> => {
    const kept = members.filter(votes)
    const working = idsOf(kept.filter(({ silentForMs }) => silentForMs < replaceAfterMs))
    if (ready.length >= 3) {
      const ranked = [...new Set([...working, ...ready])]
      const byZone = Map.groupBy(ranked, (id) => members.find((member) => member.id === id)?.zone)
      // A working voter is replaced only while all three respond.
      const isSpread = byZone.size >= 3 && (working.length < 3 || working.every((id) => ready.includes(id)))
      return { voters: (isSpread ? [...byZone.values()].map(([first]) => first!) : ranked).slice(0, 3) }
    }
    if (kept.length === 3) return { voters: configuration.voters }
    const isLeaving = (id: NodeId): boolean => members.find((member) => member.id === id)?.isLeaving ?? true
    return pairVoters({ configuration, ready, isLeaving, arbiter })
  }
  const target = choose()
  const learners = idsOf(members).filter((id) => !target.voters.includes(id))
  const isSame = isSameSet(target.voters, configuration.voters) && isSameSet(learners, configuration.learners)
  return isSame ? undefined : { ...target, learners }
}

export const isSameSet = (a: readonly NodeId[], b: readonly NodeId[]): boolean =>
  a.length === b.length && a.every((id) => b.includes(id))
