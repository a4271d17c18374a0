import { routerArbiter } from '../pair/arbiter.ts'
import { claimablePairing, membersOf, votersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import type { RaftStatus } from '../raft/raft.ts'
import type { ForkCause } from './history.ts'
import { type Envelope, nameOf } from './message.ts'
import type { SiteLogOptions } from './options.ts'
import type { Replica } from './replica.ts'
import { isSameSet, type Member, siteVoters } from './site-voters.ts'

/** More than two heartbeats. */
const presentMs = 5000
/** A node must have responded this recently to get a vote, because nothing proceeds without it then. */
const rollCallMs = 1500
/** Without a leader. The server with the lower weight waits twice as long, so that a broken path moves no volume. */
const claimAfterMs = 2000
const maxLag = 16

/** On the leader, chooses the voters. On one of two voters without a leader, asks the arbiter. */
export class VoteController {
  readonly #options: SiteLogOptions
  readonly #replica: Replica
  readonly #id: NodeId
  readonly #fork: (cause: ForkCause) => void
  readonly #heard = new Map<string, Pick<Envelope, 'from' | 'hasLog' | 'isLeaving'> & { atMs: number }>()
  readonly #startMs: number
  #ledMs: number
  #contact: { atMs: number; cause: ForkCause } | undefined
  #awaitedIndex = 0
  #isClaiming = false

  constructor(options: SiteLogOptions, replica: Replica, id: NodeId, fork: (cause: ForkCause) => void) {
    this.#options = options
    this.#replica = replica
    this.#id = id
    this.#fork = fork
    this.#startMs = options.clock.monotonicMs()
    this.#ledMs = this.#startMs
  }

  /** Call it for each message of the same history. */
  heard({ from, hasLog, isLeaving, raft }: Envelope): void {
    const atMs = this.#options.clock.monotonicMs()
    if (!this.present(nameOf(from))) this.#replica.input((core) => core.reachable(from))
    this.#heard.set(nameOf(from), { from, hasLog, isLeaving, atMs })
    const { role, leader, configuration } = this.#replica.raft.status
    if (raft && leader !== null && configuration.voters.includes(from))
      this.#contact = { atMs, cause: role === 'leader' ? 'leader' : 'follower' }
  }

  /** What the node said last, unless it is silent. */
  present(node: string, withinMs = presentMs): Pick<Envelope, 'from' | 'hasLog' | 'isLeaving'> | undefined {
    const heard = this.#heard.get(node)
    return heard && this.#options.clock.monotonicMs() - heard.atMs <= withinMs ? heard : undefined
  }

  check(isLeaving: boolean): void {
    const { status } = this.#replica.raft
    // A partner whose disk hangs still responds to heartbeats, so a leader alone is no progress.
    const isStuck = status.role === 'leader' && status.commit < this.#awaitedIndex
    if (!isStuck) this.#awaitedIndex = status.stable
    if (status.leader !== null && !isStuck) this.#ledMs = this.#options.clock.monotonicMs()
    else if (!isLeaving) void this.#claim(status)
    if (status.role === 'leader' && !status.isChangingConfiguration) this.#chooseVoters(status, isLeaving)
  }

  #chooseVoters(status: RaftStatus, isLeaving: boolean): void {
    const { arbiter, log } = this.#options
    const { voters } = status.configuration
    const target = siteVoters(status.configuration, this.#members(status, isLeaving), arbiter())
    if (target === undefined) return
    if (!isSameSet(target.voters, voters)) {
      const needed = target.voters.filter((id) => id !== this.#id && (target.voters.length < 3 || !voters.includes(id)))
      if (!needed.every((id) => this.present(nameOf(id), rollCallMs)))
        return void this.#replica.input((raft) => raft.pulse(false))
      log.info('changing the voters of the site log', { voters: target.voters.map(nameOf).join(' ') })
    }
    this.#replica.input((raft) => raft.proposeConfiguration(target))
  }

  /** This node comes first. */
  #members({ configuration, progress, commit }: RaftStatus, isLeaving: boolean): Member[] {
    const { self, members, weightOf, clock } = this.#options
    const others = members().flatMap((name) => {
      const heard = this.#heard.get(name)
      const id = heard?.from ?? membersOf(configuration).find((one) => nameOf(one) === name)
      if (name === self || id === undefined) return []
      const match = progress.find((one) => one.id === id)?.match ?? 0
      return {
        id,
        silentForMs: clock.monotonicMs() - (heard?.atMs ?? this.#startMs),
        isReady: this.present(name) !== undefined && match > 0 && commit - match <= maxLag,
        isLeaving: heard?.isLeaving === true,
        weight: weightOf(name),
      }
    })
    return [{ id: this.#id, silentForMs: 0, isReady: true, isLeaving, weight: weightOf(self) }, ...others]
  }

  async #claim({ configuration }: RaftStatus): Promise<void> {
    const { self, arbiter, weightOf, clock, log } = this.#options
    const pairing = claimablePairing(configuration, this.#id)
    if (pairing === undefined || this.#isClaiming) return
    const partner = votersOf(configuration).find((id) => id !== this.#id)!
    if (clock.monotonicMs() - this.#ledMs < claimAfterMs * (weightOf(self) < weightOf(nameOf(partner)) ? 2 : 1)) return
    this.#isClaiming = true
    const isGranted = await arbiter(pairing.arbiter)
      ?.claim({ pairing, claimant: this.#id, partner, contactMs: this.#contact?.atMs })
      .catch(({ message }: Error) => log.debug('the arbiter does not respond', { error: message }))
    this.#isClaiming = false
    if (!isGranted) return
    log.warn('continuing the site log without the other server', { node: nameOf(partner), arbiter: pairing.arbiter })
    if (pairing.arbiter === routerArbiter) this.#fork(this.#contact?.cause ?? 'follower')
    else this.#replica.input((raft) => raft.takeOver(pairing))
  }
}
