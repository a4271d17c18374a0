import { type Grant, grantAfter } from '../../../pair/arbiter.ts'
import { claimablePairing } from '../../configuration.ts'
import type { Cluster } from './cluster.ts'
import type { SimulatedNode } from './node.ts'

/** From this seed on, two voters have a witness. Lower seeds keep their runs. */
export const firstPairSeed = 1_000_000

/** A witness behind the same bad network, and nodes that claim their pairing with or without a reason. */
export class Pairs {
  isQuiet = false
  readonly #cluster: Cluster
  /** One register for each two nodes. The arbiter's name says which, as in `mesh/pair/witnesses.ts`. */
  readonly #grants = new Map<string, Grant>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#next()
  }

  #next(): void {
    const { schedule, random } = this.#cluster
    schedule.after(random.integer(5, 40), () => {
      if (this.isQuiet) return
      for (const node of this.#cluster.running) {
        if (random.chance(node.raft!.status.leader === null ? 0.4 : 0.08)) this.#claim(node)
      }
      if (random.chance(0.3)) this.#changeVoters()
      this.#next()
    })
  }

  #changeVoters(): void {
    const { leader, nodes, random } = this.#cluster
    if (leader === undefined || nodes.some(({ hasLostLog }) => hasLostLog)) return
    const learners = random.sample(nodes, 4).map(({ id }) => id)
    const voters = learners.splice(0, random.pick([1, 2, 2, 2, 2, 3]))
    leader.raft!.proposeConfiguration({ voters, learners, arbiter: `witness/${voters.toSorted()}` })
    leader.pump()
  }

  #claim(node: SimulatedNode): void {
    const { network, mutation, invariants } = this.#cluster
    const raft = node.raft!
    const { configuration } = raft.status
    const pairing = (mutation?.claimable ?? claimablePairing)(configuration, node.id)
    if (pairing === undefined) return
    network.carry(node.id, 'witness', () => {
      const register = pairing.arbiter
      const grant = (mutation?.grantAfter ?? grantAfter)(this.#grants.get(register), {
        pairing: pairing.id,
        to: node.id,
      })
      if (grant === undefined) return
      this.#grants.set(register, grant)
      network.carry('witness', node.id, () => {
        if (node.raft !== raft || node.isStalled || !raft.takeOver(pairing)) return
        invariants.seen.takeovers++
        node.pump()
      })
    })
  }
}
