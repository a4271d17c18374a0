import type { Index } from './entry.ts'
import type { Announcement, SnapshotMetadata } from './message.ts'

/** Appends sent and not yet answered, bounded in number and bytes. */
export class Inflight {
  #appends: { last: Index; sizeBytes: number }[] = []
  #sizeBytes = 0

  constructor(
    readonly maxAppends: number,
    readonly maxBytes: number,
  ) {}

  get count(): number {
    return this.#appends.length
  }

  get isFull(): boolean {
    return this.#appends.length >= this.maxAppends || this.#sizeBytes >= this.maxBytes
  }

  add(last: Index, sizeBytes: number): void {
    this.#appends.push({ last, sizeBytes })
    this.#sizeBytes += sizeBytes
  }

  freeTo(index: Index): void {
    while (this.#appends[0] !== undefined && this.#appends[0].last <= index) {
      this.#sizeBytes -= this.#appends.shift()!.sizeBytes
    }
  }

  clear(): void {
    this.#appends = []
    this.#sizeBytes = 0
  }
}

/**
 * What the leader knows of one other node. `probe`: where its log meets ours is not known, one append at a time.
 * `replicate`: known, appends are pipelined. `snapshot`: it needs what our log no longer has. `fed`: it gets entries elsewhere.
 */
export class Progress {
  state: 'probe' | 'replicate' | 'snapshot' | 'fed' = 'probe'
  /** The highest entry known to be durable there (matchIndex). */
  match: Index = 0
  /** The next entry to send (nextIndex). */
  next: Index
  /** A probe is under way; the next waits for its answer or for a heartbeat's. */
  isPaused = false
  /** It has been silent about appends under way: ask whether they arrived. */
  mustVerify = false
  /** On fixed timing: heard since the last quorum check. On slow heartbeats: no response is long overdue. */
  isActive = true
  /** The heartbeat interval announced to it; 0 on fixed timing. */
  intervalTicks = 0
  /** It has responded to a heartbeat since the interval changed. */
  knowsInterval = false
  /** Its last response. */
  heardAt: number
  /** The first message since then that needs a prompt response. */
  askedAt: number | undefined
  /** The last heartbeat that asked for a response, the last append, and the last message of any kind. */
  requestedAt = 0
  appendedAt = 0
  sentAt = 0
  /** Since when it waits for a proposal or a read. It gets receipts meanwhile. */
  waitingSince: number | undefined
  /** The leader holds proposals of it. */
  isProposing = false
  /** The commit index it was last told. */
  toldCommit: Index = 0
  /** It waits to learn that this index is committed. */
  wantedCommit: Index = 0
  /** See `AppendAccepted.mayLag`. */
  mayLag = false
  /** Its unsent entries wait for its next heartbeat. Entries up to `releasedIndex` wait no longer. */
  isWithheld = false
  releasedIndex: Index = 0
  /** When it has to be told a commit index that was deferred. */
  commitDueAt = Number.POSITIVE_INFINITY
  /** The last read round it confirmed. */
  round = 0
  /** What it was told to take in place of entries, and when. */
  snapshot: SnapshotMetadata | undefined
  snapshotAt = 0
  /** Learner: how far it said it got elsewhere, and the place of the configuration it knows. Counts for nothing. */
  fed: Index = 0
  configurationIndex: Index = 0
  /** When it is offered again to get entries elsewhere; 0 before the first offer. */
  offerAt = 0

  constructor(
    next: Index,
    readonly inflight: Inflight,
    now: number,
  ) {
    this.next = next
    this.heardAt = now
  }

  get isSlow(): boolean {
    return this.intervalTicks > 0
  }

  announce(response: Announcement['response']): Announcement {
    return this.isSlow ? { nextTicks: this.intervalTicks, response } : {}
  }

  responded(now: number): void {
    this.isActive = true
    this.heardAt = now
    this.askedAt = undefined
  }

  changeInterval(ticks: number): void {
    // A member counts as active until it has missed its first heartbeat.
    if (!this.isSlow) this.isActive = true
    this.intervalTicks = ticks
    this.knowsInterval = false
  }

  /** Ends all deferrals, until the member accepts an entry after `index` and allows them again. */
  hurry(index: Index): void {
    this.wantedCommit = Math.max(this.wantedCommit, index)
    this.mayLag = false
  }

  tellCommit(commit: Index): void {
    this.toldCommit = commit
    this.commitDueAt = Number.POSITIVE_INFINITY
  }

  probe(next: Index): void {
    this.state = 'probe'
    this.next = Math.max(next, this.match + 1)
    this.isPaused = false
    this.isWithheld = false
    this.mustVerify = false
    this.snapshot = undefined
    this.inflight.clear()
  }

  feed(fed: Index, configurationIndex: Index): void {
    this.probe(this.match + 1)
    this.state = 'fed'
    this.commitDueAt = Number.POSITIVE_INFINITY
    this.fed = fed
    this.configurationIndex = configurationIndex
  }

  replicate(): void {
    this.probe(this.match + 1)
    this.state = 'replicate'
  }
}
