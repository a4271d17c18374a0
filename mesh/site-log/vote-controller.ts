import { sitePresentMs } from '../clock/mesh-timing.ts'
import { askArbiter, type Claim, routerArbiter } from '../pair/arbiter.ts'
import { Claimant } from '../pair/claimant.ts'
import { membersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import type { RaftStatus } from '../raft/raft.ts'
import type { ForkCause } from './history.ts'
import { type Envelope, nameOf } from './message.ts'
import type { SiteLogOptions } from './options.ts'
import type { Replica } from './replica.ts'
import { isSameSet, type Member, siteVoters } from './site-voters.ts'

/** A node must have responded this recently to get a vote, because nothing proceeds without it then. */
const rollCallMs = 1500
const maxLag = 16
/** A witness that was not polled recently needs a round trip before it counts as responding. */
const [arbiterResponseMs, arbiterStepMs] = [2000, 50]

/** On the leader, chooses the voters. On one of two voters without a leader, asks the arbiter. */
export class VoteController {
  #keepsPairing = false
  readonly #options: SiteLogOptions
  readonly #replica: Replica
  readonly #id: NodeId
  readonly #fork: (cause: ForkCause) => void
  readonly #heard = new Map<string, Pick<Envelope, 'from' | 'hasLog' | 'isLeaving'> & { atMs: number }>()
  readonly #startMs: number
  readonly #claimant: Claimant
  #checkedMs: number

  constructor(options: SiteLogOptions, replica: Replica, id: NodeId, fork: (cause: ForkCause) => void) {
    this.#options = options
    this.#replica = replica
    this.#id = id
    this.#fork = fork
    this.#startMs = options.clock.monotonicMs()
    this.#checkedMs = this.#startMs
    this.#claimant = new Claimant(id)
  }

  /** Call it for each message of the same history. */
  heard({ from, hasLog, isLeaving, raft }: Envelope): void {
    const atMs = this.#options.clock.monotonicMs()
    if (!this.present(nameOf(from))) this.#replica.input((core) => core.reachable(from))
    this.#heard.set(nameOf(from), { from, hasLog, isLeaving, atMs })
    const { status } = this.#replica.raft
    if (raft && status.configuration.voters.includes(from)) this.#claimant.heardPartner(status, atMs)
  }

  /** What the node said last, unless it is silent. */
  present(node: string, withinMs = sitePresentMs): Pick<Envelope, 'from' | 'hasLog' | 'isLeaving'> | undefined {
    const heard = this.#heard.get(node)
    return heard && this.#options.clock.monotonicMs() - heard.atMs <= withinMs ? heard : undefined
  }

  check(isLeaving: boolean): void {
    const { status } = this.#replica.raft
    const nowMs = this.#options.clock.monotonicMs()
    const { takeOver, retire } = this.#claimant.check({
      status,
      elapsedMs: nowMs - this.#checkedMs,
      isLeaving: isLeaving || this.#keepsPairing,
      isPreferredTo: (partner) => this.isPreferredTo(nameOf(partner)),
      defersTo: (partner) => this.#options.defersTo?.(nameOf(partner)) === true,
    })
    this.#checkedMs = nowMs
    if (takeOver) void this.#claim(takeOver)
    if (retire) void this.#ask(retire)
    if (status.role === 'leader' && !status.isChangingConfiguration) this.#chooseVoters(status, isLeaving)
  }

  get keepsPairing(): boolean {
    return this.#keepsPairing && this.#replica.raft.status.configuration.pairing !== undefined
  }

  /** See `SiteLog.keepPairing`. */
  async keepPairing(isWanted: boolean): Promise<void> {
    const { pairing } = this.#replica.raft.status.configuration
    const arbiter = isWanted && pairing ? this.#options.arbiter(pairing.arbiter) : undefined
    for (let waitedMs = 0; waitedMs < arbiterResponseMs && arbiter?.silentForMs; waitedMs += arbiterStepMs)
      await new Promise((resolve) => setTimeout(resolve, arbiterStepMs))
    this.#keepsPairing = arbiter?.silentForMs === 0 && !arbiter.needsBothAtBoot
    this.#options.changed()
  }

  /** By weight, so that a broken path moves no volume, and then by name. */
  isPreferredTo(node: string): boolean {
    const { self, weightOf } = this.#options
    const lead = weightOf(self) - weightOf(node)
    return lead === 0 ? self < node : lead > 0
  }

  #chooseVoters(status: RaftStatus, isLeaving: boolean): void {
    const { arbiter, log } = this.#options
    const { voters } = status.configuration
    const target = siteVoters(status.configuration, this.#members(status, isLeaving), arbiter())
    if (target === undefined) return
    if (!isSameSet(target.voters, voters)) {
      // At every check, also during a roll call, because the preparation is undone again within seconds.
      const isPrepared = voters.length > 1 || this.#options.prepareToShareVote?.() !== false
      const needed = target.voters.filter((id) => id !== this.#id && (target.voters.length < 3 || !voters.includes(id)))
      if (!needed.every((id) => this.present(nameOf(id), rollCallMs)))
        return void this.#replica.input((raft) => raft.pulse(false))
      if (!isPrepared) return
      log.info('changing the voters of the site log', { voters: target.voters.map(nameOf).join(' ') })
    }
    this.#replica.input((raft) => raft.proposeConfiguration(target))
  }

  /** This node comes first. */
  #members({ configuration, progress, commit }: RaftStatus, isLeaving: boolean): Member[] {
    const { self, members, weightOf, zoneOf, clock } = this.#options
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
        zone: zoneOf?.(name),
      }
    })
    return [
      { id: this.#id, silentForMs: 0, isReady: true, isLeaving, weight: weightOf(self), zone: zoneOf?.(self) },
      ...others,
    ]
  }

  async #claim(claim: Claim): Promise<void> {
    const { pairing, partner } = claim
    const isGranted = await this.#ask(claim)
    this.#claimant.answered(isGranted)
    if (!isGranted) return
    this.#options.log.warn('continuing the site log without the other server', {
      node: nameOf(partner),
      arbiter: pairing.arbiter,
    })
    if (pairing.arbiter === routerArbiter) this.#fork(this.#claimant.wasLeader ? 'leader' : 'follower')
    else this.#replica.input((raft) => raft.takeOver(pairing))
  }

  #ask(claim: Claim): Promise<boolean> {
    return askArbiter(this.#options.arbiter(claim.pairing.arbiter), claim, this.#options.log)
  }
}
