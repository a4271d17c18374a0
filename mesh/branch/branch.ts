import { Backoff } from '../clock/backoff.ts'
import { Signal } from '../concurrency/signal.ts'
import type { BranchContext, Role } from './context.ts'
import { decide, isInvitable, type Neighbour, patienceMs, type Stance } from './election.ts'
import { Lifecycle } from './lifecycle.ts'
import { Member } from './member.ts'
import { attemptMerge } from './merge-attempt.ts'
import type { BranchOptions, BranchStatus } from './options.ts'
import { Primary } from './primary.ts'
import { QuorumMonitor } from './quorum-monitor.ts'
import { defaultMaxJournalBytes } from './sequencer.ts'
import { Session } from './session.ts'
import { BranchStorage } from './storage.ts'
import { neighbourKeys, survey } from './survey.ts'

/** Moves one node between main and its site's branch. See DESIGN.md. */
export class Branch {
  readonly #context: BranchContext
  readonly #changed = new Signal()
  readonly #stopping = new AbortController()
  /** After failures of this node's own disk or hooks. */
  readonly #backoff = new Backoff({ firstMs: 5000, maxMs: 60_000 })
  #failedUntilMs = 0
  /** Undefined while the node is on main and suspects nothing. */
  #running: Promise<void> | undefined
  #role: Role | undefined
  /** Takes over when the current role has ended. */
  #invitation: Member | undefined
  #deferredAtMs: number | undefined
  /** The node has just started, and does not know yet whether it has a quorum. */
  #isStarting = false
  #unsubscribe: (() => void) | undefined

  constructor(options: BranchOptions) {
    const quorum = new QuorumMonitor(options.main, options.clock, () => this.#changed.notify())
    this.#context = { ...options, quorum, storage: new BranchStorage(options), lifecycle: new Lifecycle(options) }
  }

  get status(): BranchStatus {
    const { lifecycle, storage, quorum, maxJournalBytes = defaultMaxJournalBytes } = this.#context
    const { phase, sinceMs, members, lastError } = lifecycle
    return {
      phase,
      sinceMs,
      primary: members[0],
      members,
      unmergedRecords: storage.recordCount,
      unmergedBytes: storage.bytes,
      isFull: storage.bytes >= maxJournalBytes,
      failedMerges: quorum.failedMerges,
      lastError,
      damage: storage.damage,
    }
  }

  /** Reads the disk. Unless the phase is `main` afterwards, the node must not act on main's state: see `ready`. */
  async start(): Promise<void> {
    const { storage, transport, main, lifecycle, quorum } = this.#context
    await storage.load()
    await storage.prune().catch((error: Error) => lifecycle.report('merged journals were not deleted', error))
    if (this.#isStopped) return
    transport.listen((connection, peer) => {
      if (this.#isStopped || !neighbourKeys(this.#context).includes(peer)) return connection.close()
      const session = new Session(connection, peer, quorum)
      this.#respond(session).catch(() => session.close())
    })
    this.#unsubscribe = main.onOverdue(() => this.suspect())
    if (!storage.isAheadOfMain) return
    this.#isStarting = true
    lifecycle.detach()
    this.#activate()
  }

  /** After `start`: resolves when the node is on main, has been given an opening's store, or is stopped. */
  async ready(): Promise<void> {
    const { lifecycle } = this.#context
    while (!lifecycle.hasStore && !this.#isStopped) await lifecycle.switched.next()
  }

  /**
   * Checks now whether main has a quorum, which costs one linearizable read if it has. `isUrgent`: something needs repair,
   * so a branch opens after 5 s without a response, however recently the leader was heard.
   */
  suspect(isUrgent = false): void {
    if (!this.#unsubscribe || !this.#context.isEnabled()) return
    this.#context.quorum.isUrgent ||= isUrgent
    this.#activate()
  }

  /** Leaves the opening without a merge. Calls `ending`, but not `closed`. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#unsubscribe?.()
    this.#role?.end()
    this.#invitation?.end()
    this.#changed.notify()
    await this.#running
    this.#context.lifecycle.stop()
  }

  get #isStopped(): boolean {
    return this.#stopping.signal.aborted
  }

  get #isOnMain(): boolean {
    return this.#context.lifecycle.phase === 'main'
  }

  /** Without an opening there is nothing to interrupt, so the first attempt does not wait for a stable quorum. */
  get #isMergeDue(): boolean {
    const { quorum } = this.#context
    return !this.#role && !this.#isOnMain && (quorum.failedMerges === 0 ? quorum.isReachable : quorum.isStable())
  }

  get #stance(): Stance {
    const { quorum, lifecycle, clock, isEnabled } = this.#context
    if (lifecycle.phase === 'merging' || this.#isMergeDue) return 'main'
    if ((this.#isOnMain || this.#isStarting) && !quorum.isLost) return 'main'
    if (clock.monotonicMs() < this.#failedUntilMs) return 'failed'
    return !this.#isOnMain || (quorum.isBranchDue && isEnabled()) ? 'ready' : 'waiting'
  }

  get #self(): Neighbour {
    return { ...this.#context.self, stance: this.#stance, follows: (this.#invitation ?? this.#role)?.follows }
  }

  async #respond(session: Session): Promise<void> {
    const message = await session.receive('hello', 'invite')
    if (message.type === 'hello') {
      this.#activate()
      // The peer closes the session, because closing it here could discard the response.
      return session.send({ type: 'stance', ...this.#self })
    }
    const primary = { key: session.peer, number: message.number }
    if (this.#isStopped || !isInvitable(this.#self, primary)) return session.close()
    this.#invitation?.end()
    this.#invitation = new Member(this.#context, session, primary)
    this.#role?.end()
    this.#changed.notify()
  }

  #activate(): void {
    if (!this.#isStopped) this.#running ??= this.#run()
  }

  async #run(): Promise<void> {
    const { quorum, lifecycle, clock } = this.#context
    quorum.start()
    do {
      await this.#advance().catch((error: Error) => {
        lifecycle.report("this node has left the site's branch, and will try again", error)
        this.#failedUntilMs = clock.monotonicMs() + this.#backoff.nextMs()
      })
      if (!this.#isOnMain) lifecycle.detach()
    } while (!this.#isStopped && (this.#invitation || !this.#isOnMain || !quorum.isReachable))
    quorum.stop()
    this.#backoff.reset()
    this.#deferredAtMs = undefined
    this.#running = undefined
  }

  /** One step of a node that is in no opening. */
  async #advance(): Promise<void> {
    const { quorum, lifecycle } = this.#context
    if (quorum.isLost || quorum.isReachable) this.#isStarting = false
    if (this.#invitation) return this.#play(this.#invitation)
    if (this.#isMergeDue) {
      if (await attemptMerge(this.#context, this.#stopping.signal)) await lifecycle.returnToMain()
      return
    }
    const nextCheck = this.#changed.next()
    const neighbours = quorum.isDoubtful || !this.#isOnMain ? await this.#survey() : undefined
    if (neighbours && this.#shouldLead(neighbours)) return this.#play(new Primary(this.#context, neighbours))
    await nextCheck
  }

  /** Undefined if an invitation or the shutdown interrupts it. */
  async #survey(): Promise<Neighbour[] | undefined> {
    const surveyed = survey(this.#context)
    let neighbours: Neighbour[] | undefined
    while (!neighbours && !this.#invitation && !this.#isStopped) {
      neighbours = await Promise.race([surveyed, this.#changed.next().then(() => undefined)])
    }
    return neighbours
  }

  #shouldLead(neighbours: readonly Neighbour[]): boolean {
    if (this.#invitation || this.#isStopped) return false
    const nowMs = this.#context.clock.monotonicMs()
    const decision = decide(this.#self, this.#isOnMain, neighbours)
    this.#deferredAtMs = decision === 'defer' ? (this.#deferredAtMs ?? nowMs) : undefined
    return decision === 'lead' || nowMs - (this.#deferredAtMs ?? nowMs) >= patienceMs
  }

  async #play(role: Role): Promise<void> {
    const { lifecycle, quorum } = this.#context
    this.#invitation = undefined
    this.#deferredAtMs = undefined
    this.#isStarting = false
    this.#role = role
    lifecycle.detach()
    if (quorum.failedMerges === 0) lifecycle.lastError = undefined
    try {
      await role.run()
    } finally {
      this.#role = undefined
    }
  }
}
