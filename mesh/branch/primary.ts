import { within } from '../clock/deadline.ts'
import { Signal } from '../concurrency/signal.ts'
import type { Revision } from '../store/store.ts'
import type { BranchContext, Role } from './context.ts'
import { isInvitable, type Neighbour } from './election.ts'
import { entryBytes, pagesOf } from './frame.ts'
import { attemptMerge } from './merge-attempt.ts'
import { journalId, nextStart } from './revision.ts'
import { type Session, SessionError } from './session.ts'
import type { Holdings } from './storage.ts'
import { ask, connect, neighbourKeys } from './survey.ts'
import { hasNews, receiveTransfer, transfer } from './transfer.ts'
import { Writer } from './writer.ts'

/** A node that has accepted the invitation. */
interface Guest {
  session: Session
  holdings: Holdings
}

const checkMs = 1000
/** A node that needs longer to accept the invitation, or to store the state, joins later. */
const guestTimeoutMs = 5000
/** A barrier that is this quick shows that the local copy of main has caught up. */
const caughtUpMs = 10_000

/** Creates an opening, admits members to it, and merges it when main is back. */
export class Primary implements Role {
  readonly #context: BranchContext
  readonly #neighbours: readonly Neighbour[]
  readonly #sessions = new Map<string, Session>()
  /** The nodes that are being asked or admitted. */
  readonly #approached = new Set<string>()
  readonly #ending = new AbortController()
  readonly #changed = new Signal()
  #writer: Writer | undefined
  #base: Revision = 0
  #isOpen = false
  #catchUp: 'running' | 'done' | undefined
  #error: Error | undefined

  constructor(context: BranchContext, neighbours: readonly Neighbour[]) {
    this.#context = context
    this.#neighbours = neighbours
  }

  async run(): Promise<void> {
    const { lifecycle } = this.#context
    let isMerged = false
    try {
      const writer = await this.#open()
      while (!this.#isEnding && this.#catchUp !== 'done') {
        this.#check(writer)
        await this.#changed.next(checkMs)
      }
      isMerged = !this.#isEnding && (await this.#merge(writer))
    } finally {
      this.end()
      await Promise.all([this.#writer?.freeze(), lifecycle.end()])
    }
    if (isMerged) await lifecycle.returnToMain()
    else if (this.#error) throw this.#error
  }

  end(error?: Error): void {
    this.#error ??= error
    this.#isOpen = false
    this.#ending.abort()
    void this.#writer?.freeze()
    for (const session of this.#sessions.values()) session.close()
    this.#changed.notify()
  }

  get #isEnding(): boolean {
    return this.#ending.signal.aborted
  }

  async #open(): Promise<Writer> {
    const { storage, rules, self, lifecycle } = this.#context
    // With a full disk this fails before the invitations end the neighbours' opening.
    if (this.#neighbours.length > 0) await storage.enter(storage.holdings.lastStart)
    const invited = await Promise.all(this.#neighbours.map((node) => this.#invite(node).catch(skipPeer)))
    const guests: Guest[] = []
    for (const guest of invited) if (guest) await this.#fetch(guest).then(() => guests.push(guest), skipPeer)
    const base = await storage.base()
    this.#base = base.revision
    const { lastStart, journals } = storage.holdings
    const seen = Math.max(lastStart, ...Object.values(journals), ...guests.map(({ holdings }) => holdings.lastStart))
    const revision = nextStart(seen, self.number)
    await storage.enter(revision)
    lifecycle.members = [self.key, ...guests.map(({ session }) => session.peer)]
    const values = rules.replay(base.entries, storage.journals)
    const entries = Array.from(values, ([key, value]) => ({ key, value, revision, created: revision, expiresMs: 0 }))
    const id = journalId(revision, self.key, Math.random())
    const events = {
      membersChanged: (): void => {
        if (this.#isOpen) lifecycle.setMembers(this.#announceMembers(writer))
      },
      ended: (error?: Error): void => this.end(error),
    }
    const writer = new Writer(this.#context, id, { entries, revision }, events)
    this.#writer = writer
    const admitted = Promise.all(guests.map((guest) => this.#admit(guest, writer).catch(skipPeer))).catch(events.ended)
    await Promise.race([admitted, this.#changed.next(guestTimeoutMs)])
    this.#isOpen = !this.#isEnding
    if (this.#isOpen) lifecycle.open(id, writer.store, this.#announceMembers(writer), events.ended)
    return writer
  }

  async #invite(node: Neighbour | undefined): Promise<Guest | undefined> {
    const { self } = this.#context
    const session = node && isInvitable(node, self) && (await connect(this.#context, node.key))
    if (!session) return undefined
    this.#sessions.set(node.key, session)
    if (this.#isEnding) session.close()
    session.send({ type: 'invite', number: self.number })
    const timer = setTimeout(() => session.close(), guestTimeoutMs)
    const { holdings } = await session.receive('accept').finally(() => clearTimeout(timer))
    return { session, holdings }
  }

  async #fetch({ session }: Guest): Promise<void> {
    const { storage } = this.#context
    session.send({ type: 'fetch', holdings: storage.holdings })
    await receiveTransfer(session, storage)
  }

  async #admit({ session, holdings }: Guest, { id, store, replicas }: Writer): Promise<void> {
    const { storage } = this.#context
    const base = holdings.base < this.#base ? await storage.base() : undefined
    // From here to `add` nothing waits, so the node misses no step.
    const { entries, revision } = store.snapshot
    session.sendAll(transfer(base, storage.journals, holdings))
    session.sendAll(pagesOf(entries, entryBytes).map((page) => ({ type: 'state', entries: page })))
    session.send({ type: 'open', id, start: storage.holdings.lastStart, revision })
    await replicas.add(session)
  }

  #announceMembers({ replicas }: Writer): string[] {
    const members = [this.#context.self.key, ...replicas.members.map(({ peer }) => peer)]
    for (const session of replicas.members) session.send({ type: 'members', members })
    return members
  }

  #check(writer: Writer): void {
    writer.expire()
    const keys = neighbourKeys(this.#context)
    for (const [key, session] of this.#sessions) if (!keys.includes(key)) session.close()
    for (const key of keys) {
      if (this.#approached.has(key) || this.#sessions.get(key)?.isClosed === false) continue
      this.#approached.add(key)
      void this.#approach(key, writer)
        .catch(skipPeer)
        .catch((error: Error) => this.end(error))
        .finally(() => this.#approached.delete(key))
    }
    if (!this.#catchUp && this.#context.quorum.isStable()) void this.#awaitCatchUp()
  }

  async #approach(key: string, writer: Writer): Promise<void> {
    const guest = await this.#invite(await ask(this.#context, key))
    if (!guest) return
    const { holdings } = this.#context.storage
    if (!this.#isOpen) return guest.session.close()
    // The next opening fetches what the node has brought.
    if (hasNews(guest.holdings, { ...holdings, base: this.#base })) return this.end()
    await this.#fetch(guest)
    await this.#admit(guest, writer)
  }

  /** The opening stays writable meanwhile, because catching up after a long cut can take minutes. */
  async #awaitCatchUp(): Promise<void> {
    this.#catchUp = 'running'
    try {
      await within(caughtUpMs, this.#context.main.store.barrier(), () => new Error('still catching up'))
      this.#catchUp = 'done'
      this.#changed.notify()
    } catch {
      // The next check tries again.
      this.#catchUp = undefined
    }
  }

  async #merge(writer: Writer): Promise<boolean> {
    const { lifecycle } = this.#context
    this.#isOpen = false
    lifecycle.phase = 'merging'
    await lifecycle.end()
    await writer.freeze()
    // A node that is still joining must not be handed journals while they are being deleted.
    for (const session of this.#sessions.values()) if (!writer.replicas.members.includes(session)) session.close()
    writer.replicas.send({ type: 'merging' })
    return attemptMerge(this.#context, this.#ending.signal)
  }
}

/** The opening continues without a peer that fails. */
function skipPeer(error: Error): undefined {
  if (!(error instanceof SessionError)) throw error
}
