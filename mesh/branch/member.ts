import type { StateEntry } from '../store/state-entry.ts'
import { StoreError, type Transaction } from '../store/store.ts'
import { BranchStore, notWritable, outcomeUnknown, overloaded } from './branch-store.ts'
import type { BranchContext, Role } from './context.ts'
import type { Rank } from './election.ts'
import type { Receipt } from './message.ts'
import { recordsOf } from './sequencer.ts'
import { type Session, SessionError } from './session.ts'
import { receiveTransfer, transfer } from './transfer.ts'

const maxRequests = 1024
/** A member that has had a quorum for this much longer than a primary needs leaves, and merges its own copy. */
const mergeAloneMs = 120_000

/** Follows a primary: stores and applies its steps, and forwards this node's transactions to it. */
export class Member implements Role {
  readonly follows: Rank
  readonly #context: BranchContext
  readonly #session: Session
  readonly #requests = new Map<number, PromiseWithResolvers<Receipt> & { isWrite: boolean }>()
  #nextRequest = 0
  #error: Error | undefined

  constructor(context: BranchContext, session: Session, primary: Rank) {
    this.#context = context
    this.#session = session
    this.follows = primary
  }

  async run(): Promise<void> {
    const { lifecycle, quorum, logger } = this.#context
    const timer = setInterval(() => {
      if (lifecycle.phase === 'open' && quorum.isStable(mergeAloneMs)) this.end()
    }, 1000)
    try {
      const { id, store } = await this.#join()
      await this.#follow(id, store)
    } catch (error) {
      if (!(error instanceof SessionError)) throw error
      if (lifecycle.phase === 'open') logger.info("this node has lost the branch's primary", { reason: error.message })
    } finally {
      clearInterval(timer)
      this.end()
      for (const { reject, isWrite } of this.#requests.values()) reject(isWrite ? outcomeUnknown() : notWritable())
      await lifecycle.end()
    }
    if (this.#error) throw this.#error
  }

  end(error?: Error): void {
    this.#error ??= error
    this.#session.close()
  }

  async #join(): Promise<{ id: string; store: BranchStore }> {
    const { storage } = this.#context
    const session = this.#session
    await storage.settled()
    session.send({ type: 'accept', holdings: storage.holdings })
    const { holdings } = await session.receive('fetch')
    const base = holdings.base < storage.holdings.base ? await storage.base() : undefined
    session.sendAll(transfer(base, storage.journals, holdings))
    await receiveTransfer(session, storage)
    const entries: StateEntry[] = []
    let message = await session.receive('state', 'open')
    for (; message.type === 'state'; message = await session.receive('state', 'open')) entries.push(...message.entries)
    const { id, start, revision } = message
    await storage.enter(start)
    const store = new BranchStore({ entries, revision }, (transaction) => this.#submit(transaction))
    session.send({ type: 'synced', revision })
    return { id, store }
  }

  async #follow(id: string, store: BranchStore): Promise<never> {
    const { storage, lifecycle } = this.#context
    for (;;) {
      const message = await this.#session.receive('steps', 'members', 'receipt', 'refusal', 'merging')
      if (message.type === 'steps') {
        await storage.append({ id, primary: this.follows.key, records: recordsOf(message.steps) })
        store.apply(message.steps)
        this.#session.send({ type: 'synced', revision: store.revision })
      } else if (message.type === 'members') {
        if (lifecycle.phase === 'opening') lifecycle.open(id, store, message.members, (error) => this.end(error))
        else lifecycle.setMembers(message.members)
      } else if (message.type === 'merging') {
        lifecycle.phase = 'merging'
        void lifecycle.end()
      } else {
        const request = this.#requests.get(message.id)
        this.#requests.delete(message.id)
        if (message.type === 'receipt') request?.resolve(message.receipt)
        else request?.reject(new StoreError(message.code, message.message, message.detail))
      }
    }
  }

  async #submit(transaction?: Transaction): Promise<Receipt> {
    if (this.#session.isClosed) throw notWritable()
    if (this.#requests.size >= maxRequests) throw overloaded()
    const id = this.#nextRequest++
    const request = { ...Promise.withResolvers<Receipt>(), isWrite: transaction !== undefined }
    this.#requests.set(id, request)
    this.#session.send({ type: 'request', id, transaction })
    return request.promise
  }
}
