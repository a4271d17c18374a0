import { MirrorError } from './error.ts'
import type { Message, MessageOf } from './message.ts'
import type { Link } from './ports.ts'

export const unexpected = ({ type }: Message): MirrorError =>
  new MirrorError('protocol', `the other server sent an unexpected message (${type}); upgrade both to one release`)

/** A link that stays silent after it is closed, and matches responses to requests in their order. */
export class Connection {
  readonly #link: Link
  readonly #ended = Promise.withResolvers<void>()
  readonly #awaited: ({ type: Message['type'] } & PromiseWithResolvers<Message>)[] = []
  #closeReason: MirrorError | undefined

  constructor(link: Link) {
    this.#link = link
  }

  get isOpen(): boolean {
    return !this.#closeReason
  }

  get ended(): Promise<void> {
    return this.#ended.promise
  }

  /** Ends a task that belongs to this connection. */
  assertOpen(): void {
    if (this.#closeReason) throw this.#closeReason
  }

  send(message: Message): void {
    if (!this.#closeReason) this.#link.send(message)
  }

  /** Rejects if the connection closes first. */
  request<Type extends Message['type']>(message: Message, responseType: Type): Promise<MessageOf<Type>> {
    this.assertOpen()
    const awaited = { type: responseType, ...Promise.withResolvers<Message>() }
    // A caller with several requests stops at the first rejection.
    awaited.promise.catch(() => {})
    this.#awaited.push(awaited)
    this.send(message)
    return awaited.promise as Promise<MessageOf<Type>>
  }

  /** Returns false if no request awaits this message. */
  resolve(response: Message): boolean {
    if (this.#awaited[0]?.type !== response.type) return false
    this.#awaited.shift()!.resolve(response)
    return true
  }

  close(reason: MirrorError): void {
    if (this.#closeReason) return
    this.#closeReason = reason
    for (const { reject } of this.#awaited) reject(reason)
    this.#ended.resolve()
    this.#link.close(reason)
  }
}
