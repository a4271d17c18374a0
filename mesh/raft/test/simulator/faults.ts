import { hasMajority, votersOf } from '../../configuration.ts'
import type { Cluster } from './cluster.ts'
import type { SimulatedNode } from './node.ts'

/** What goes wrong, and what operators do, while the clients call. */
export class Faults {
  readonly #cluster: Cluster
  #isStopped = false
  /** Each seed has its own mix and pace: some bugs need a lot of one fault and none of another. */
  readonly #mix: (() => void)[]
  readonly #maxPauseMs: number
  readonly #maxDownMs: number

  constructor(cluster: Cluster, losesLogs: boolean) {
    this.#cluster = cluster
    const { network, random } = cluster
    network.loss = random.pick([0, 0.01, 0.1])
    network.duplication = random.pick([0, 0.05])
    network.straggling = random.pick([0, 0.02, 0.1])
    this.#maxPauseMs = random.pick([30, 100, 250])
    this.#maxDownMs = random.pick([10, 60, 300])
    this.#mix = random.sample(this.#kinds, random.integer(3, this.#kinds.length))
    if (losesLogs)
      this.#mix.push(
        () => this.#loseLog(),
        () => this.#loseAcknowledged(),
      )
    for (const node of cluster.nodes) {
      node.usualFsyncMs = random.pick([2, 2, 8, 25])
      node.fsyncMs = node.usualFsyncMs
    }
    this.#next()
  }

  /** All quiet: everything heals, everyone runs. */
  stop(): void {
    this.#isStopped = true
    const { network, nodes } = this.#cluster
    network.calm()
    for (const node of nodes) {
      node.failsNextWrite = false
      node.usualFsyncMs = 2
      node.fsyncMs = 2
      node.drift = 1
      node.resume()
      node.start()
    }
  }

  #next(): void {
    const { schedule, random, network } = this.#cluster
    schedule.after(random.integer(5, this.#maxPauseMs), () => {
      if (this.#isStopped) return
      random.pick(this.#mix)()
      if (random.chance(0.1)) network.heal()
      this.#next()
    })
  }

  readonly #kinds: (() => void)[] = [
    () => this.#crash(1),
    () => this.#crash(this.#cluster.random.integer(1, this.#cluster.nodes.length)),
    () => this.#crashLeader(),
    () => this.#cutLeader(),
    () => this.#crashVoter(),
    () => this.#crashVoter(),
    () => this.#kill(),
    () => this.#kill(),
    () => this.#partition(),
    () => this.#cutOneWay(),
    () => this.#cluster.network.heal(),
    () => this.#slowDisk(),
    () => this.#diskError(),
    () => this.#stall(),
    () => this.#drift(),
    () => this.#disconnect(),
    () => this.#transfer(),
    () => this.#changeMembers(),
    () => this.#changeMembers(),
    () => this.#changeMembers(),
    () => this.#join(),
  ]

  #node(): SimulatedNode | undefined {
    const { random, running } = this.#cluster
    return running.length === 0 ? undefined : random.pick(running)
  }

  #crash(count: number): void {
    const { random, running } = this.#cluster
    for (const node of random.sample(running, count)) this.#crashFor(node)
  }

  /**
   * A process is killed between a write and its sync, started again at once, and loses its power a moment later. The leader has
   * nobody else meanwhile, and nobody then: what the two alone had must not be lost.
   */
  #kill(): void {
    const { random, leader, network } = this.#cluster
    const node = this.#node()
    if (node === undefined || node === leader) return
    this.#cutOff(leader, node)
    // A busy disk, or there would hardly be a moment between the two.
    node.fsyncMs = random.integer(20, 120)
    const killedMs = random.integer(10, 40)
    this.#later(killedMs, () => {
      if (node.isWriting) node.kill()
    })
    this.#later(killedMs + 2, () => node.start())
    this.#later(killedMs + random.integer(30, 90), () => {
      node.fsyncMs = node.usualFsyncMs
      this.#crashFor(node)
      network.heal()
      this.#cutOff(leader)
    })
  }

  /** Only while the others are a quorum without it: otherwise the cluster rightly stops until an operator recovers it. */
  #loseLog(node = this.#node()): void {
    const { nodes, openConfigurations, schedule, random } = this.#cluster
    if (node === undefined || nodes.some((other) => other.hasLostLog && other !== node)) return
    // A leader may have appended a configuration that has not left its core yet.
    const proposed = nodes.flatMap(({ raft }) => (raft?.status.role === 'leader' ? [raft.status.configuration] : []))
    if (
      ![...openConfigurations, ...proposed].every((configuration) => hasMajority(configuration, (id) => id !== node.id))
    )
      return
    node.crash()
    node.hasLostLog = true
    schedule.after(random.integer(1, this.#maxDownMs), () => node.start())
  }

  /** A follower alone acknowledges entries and loses its log. Then the leader is cut off, at once or a little later. */
  #loseAcknowledged(): void {
    const { random, leader, network } = this.#cluster
    const node = this.#node()
    if (node === undefined || node === leader) return
    this.#cutOff(leader, node)
    const lostMs = random.integer(10, 60)
    this.#later(lostMs, () => {
      this.#loseLog(node)
      network.heal()
    })
    this.#later(lostMs + random.pick([0, random.integer(20, 150)]), () => this.#cutOff(leader))
  }

  #later(delayMs: number, act: () => void): void {
    this.#cluster.schedule.after(delayMs, () => {
      if (!this.#isStopped) act()
    })
  }

  #crashLeader(): void {
    const { leader } = this.#cluster
    if (leader !== undefined) this.#crashFor(leader)
  }

  /** One that has just given its vote: it must remember. */
  #crashVoter(): void {
    const { running, random } = this.#cluster
    const newest = Math.max(...running.map(({ raft }) => raft!.status.term))
    const voters = running.filter(({ raft }) => raft!.status.term === newest && raft!.status.votedFor !== null)
    if (voters.length > 0) this.#crashFor(random.pick(voters))
  }

  /** The old leader goes on by itself, beside the next one. */
  #cutLeader(): void {
    const { leader, nodes, random } = this.#cluster
    this.#cutOff(leader, random.chance(0.5) ? random.pick(nodes) : undefined)
  }

  #cutOff(node: SimulatedNode | undefined, friend?: SimulatedNode): void {
    const { network, nodes } = this.#cluster
    if (node === undefined) return
    for (const { id } of nodes) {
      if (id === node.id || id === friend?.id) continue
      network.cut(node.id, id)
      network.cut(id, node.id)
    }
  }

  #crashFor(node: SimulatedNode): void {
    const { schedule, random } = this.#cluster
    node.crash()
    if (random.chance(0.5)) for (const other of this.#cluster.running) other.disconnected(node.id)
    schedule.after(random.integer(1, this.#maxDownMs), () => node.start())
  }

  #partition(): void {
    const { network, nodes, random } = this.#cluster
    network.heal()
    const half = random.sample(nodes, random.integer(1, nodes.length - 1))
    const others = nodes.filter((node) => !half.includes(node))
    for (const { id: a } of half) {
      for (const { id: b } of others) {
        network.cut(a, b)
        network.cut(b, a)
      }
    }
  }

  #cutOneWay(): void {
    const { network, nodes, random } = this.#cluster
    for (let count = random.integer(1, 4); count > 0; count--) {
      const [from, to] = random.sample(nodes, 2)
      if (from !== undefined && to !== undefined) network.cut(from.id, to.id)
    }
  }

  #slowDisk(): void {
    const node = this.#node()
    if (node === undefined) return
    const { schedule, random } = this.#cluster
    node.fsyncMs = random.integer(20, 120)
    schedule.after(random.integer(50, 400), () => {
      node.fsyncMs = node.usualFsyncMs
    })
  }

  #diskError(): void {
    const node = this.#node()
    if (node === undefined) return
    const { schedule, random } = this.#cluster
    node.failsNextWrite = true
    schedule.after(random.integer(50, 300), () => node.start())
  }

  #stall(): void {
    const node = this.#cluster.random.chance(0.5) ? this.#cluster.leader : this.#node()
    if (node === undefined) return
    node.stall()
    this.#cluster.schedule.after(this.#cluster.random.integer(20, 500), () => node.resume())
  }

  /** A link breaks and is there again before anything was to be sent. */
  #disconnect(): void {
    const [node, other] = [this.#node(), this.#node()]
    if (node !== undefined && other !== undefined) node.disconnected(other.id)
  }

  #drift(): void {
    const node = this.#node()
    if (node !== undefined) node.drift = 0.5 + 1.5 * this.#cluster.random.next()
  }

  #transfer(): void {
    const { leader, random } = this.#cluster
    const raft = leader?.raft
    if (raft === undefined) return
    raft.transferLeadership(random.pick(votersOf(raft.status.configuration)))
    leader!.pump()
  }

  #changeMembers(): void {
    const { leader, nodes, random } = this.#cluster
    const raft = leader?.raft
    if (raft === undefined) return
    const ids = random.sample(nodes, nodes.length).map(({ id }) => id)
    const voters = ids.splice(0, random.pick([1, 2, 3, 3, 3, 5]))
    if (voters.length < 3 && voters.some((id) => this.#cluster.node(id).hasLostLog)) return
    raft.proposeConfiguration({ voters, learners: ids.splice(0, random.integer(0, 2)) })
    leader!.pump()
  }

  /** A node that never took part begins where another one is, as a promoted learner does with the operations core. */
  #join(): void {
    const node = this.#node()
    const snapshot = node?.raft?.snapshotMetadata(node.applied)
    if (node === undefined || snapshot === undefined) return
    this.#cluster.join(snapshot, node.registers.encode())
  }
}
