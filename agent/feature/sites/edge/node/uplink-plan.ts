/** Which full peer an edge node uses, and which links it keeps open. Pure. */
import { createHash } from 'node:crypto'
import type { PeerKey } from '../../../../../mesh/link/links.ts'

export interface Candidate {
  key: PeerKey
  isNeighbour: boolean
  listens: boolean
  /** From its last response. Undefined if it is not linked or does not respond. */
  hasLeader?: boolean
}

interface Situation {
  self: PeerKey
  /** By member number. */
  candidates: readonly Candidate[]
  current: PeerKey | undefined
  /** Counts heartbeats. A search tries other peers in each round. */
  round: number
  /** Other nodes can reach this one only through a relay. */
  needsRelay: boolean
}

export interface UplinkPlan {
  uplink: PeerKey | undefined
  /** The peers that are kept linked and get heartbeats. */
  standing: Set<PeerKey>
}

const maxRelays = 3
const [firstTried, triedInTurn] = [3, 3]

/** A neighbour costs no traffic between sites, and a public peer's connection is assumed to be unmetered. */
const costOf = ({ isNeighbour, listens }: Candidate): number => (isNeighbour ? 0 : listens ? 1 : 2)

export function planUplink({ self, candidates, current, round, needsRelay }: Situation): UplinkPlan {
  // The hash spreads edge nodes over equally good peers. Of the peers behind NAT, the oldest are most likely central.
  const spread = (one: Candidate) =>
    costOf(one) === 2
      ? 0
      : createHash('sha256')
          .update(self + one.key)
          .digest()
          .readUInt32BE()
  const ranked = candidates.toSorted((a, b) => costOf(a) - costOf(b) || spread(a) - spread(b))
  const [chosen] = ranked
    .filter(({ hasLeader }) => hasLeader !== undefined)
    .sort(
      (a, b) =>
        Number(b.hasLeader) - Number(a.hasLeader) ||
        costOf(a) - costOf(b) ||
        Number(b.key === current) - Number(a.key === current),
    )
  const wanted = chosen ? [chosen] : []
  if (chosen?.hasLeader) {
    wanted.push(...ranked.filter((one) => costOf(one) < costOf(chosen)).slice(0, 1))
  } else {
    const rest = ranked.slice(firstTried)
    const inTurn = rest.slice(0, triedInTurn).map((_, at) => rest[(round * triedInTurn + at) % rest.length]!)
    wanted.push(...ranked.slice(0, firstTried), ...inTurn)
  }
  // Relays cannot dial this node, so it keeps links to them open.
  if (needsRelay) wanted.push(...candidates.filter(({ listens }) => listens).slice(0, maxRelays))
  return { uplink: chosen?.key, standing: new Set(wanted.map(({ key }) => key)) }
}
