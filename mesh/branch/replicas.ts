import { Signal } from '../concurrency/signal.ts'
import type { Revision, StoreError } from '../store/store.ts'
import type { Submit } from './branch-store.ts'
import type { Message } from './message.ts'
import type { Session } from './session.ts'

/** A member that sends heartbeats, but does not sync a write in this time, is dropped. */
const syncTimeoutMs = 5000

/** The primary's sessions with the nodes that have been sent the opening's state. */
export class Replicas {
  /** The revision that each has synced. It is 0 until the node has stored the state, which makes it a member. */
  readonly #synced = new Map<Session, Revision>()
  readonly #progressed = new Signal()
  readonly #submit: Submit
  readonly #membersChanged: () => void

  constructor(submit: Submit, membersChanged: () => void) {
    this.#submit = submit
    this.#membersChanged = membersChanged
  }

  get members(): Session[] {
    return [...this.#synced.keys()].filter((session) => this.#synced.get(session))
  }

  /** Resolves once the node is a member. It gets all messages from the moment of the call. */
  async add(session: Session): Promise<void> {
    this.#synced.set(session, 0)
    try {
      this.#synced.set(session, (await session.receive('synced')).revision)
    } catch (error) {
      this.#synced.delete(session)
      throw error
    }
    this.#membersChanged()
    this.#serve(session).catch(() => {
      session.close()
      this.#synced.delete(session)
      this.#progressed.notify()
      this.#membersChanged()
    })
  }

  send(message: Message): void {
    for (const session of this.#synced.keys()) session.send(message)
  }

  /** Waits until every member has synced the revision or was dropped, and returns how many have synced it. */
  async confirm(revision: Revision): Promise<number> {
    const { members } = this
    if (members.length === 0) return 0
    const isBehind = (session: Session): boolean => (this.#synced.get(session) ?? revision) < revision
    const timer = setTimeout(() => {
      for (const session of members.filter(isBehind)) session.close('its disk is too slow')
    }, syncTimeoutMs)
    while (members.some(isBehind)) await this.#progressed.next()
    clearTimeout(timer)
    return members.filter((session) => this.#synced.has(session)).length
  }

  async #serve(session: Session): Promise<never> {
    for (;;) {
      const received = await session.receive('synced', 'request')
      if (received.type === 'synced') {
        this.#synced.set(session, received.revision)
        this.#progressed.notify()
        continue
      }
      const { id, transaction } = received
      this.#submit(transaction).then(
        (receipt) => session.send({ type: 'receipt', id, receipt }),
        ({ code, message, detail }: StoreError) => session.send({ type: 'refusal', id, code, message, detail }),
      )
    }
  }
}
