import { MirrorError } from './error.ts'
import type { Message, MessageOf } from './message.ts'
import type { Link } from './ports.ts'

export const unexpected = ({ type }: Message): MirrorError =>
  new MirrorError('protocol', `the other server sent an unexpected message (${type}); upgrade both to one release`)

/** A link that stays silent after it is closed, and has at most one request that awaits its response. */
export class Connection {
  readonly #link: Link
  #closeReason: MirrorError | undefined
  #awaited: ({ type: Message['type'] } & PromiseWithResolvers<Message>) | undefined

  constructor(link: Link) {
    this.#link = link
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
    this.#awaited = { type: responseType, ...Promise.withResolvers<Message>() }
    this.send(message)
    return this.#awaited.promise as Promise<MessageOf<Type>>
  }

  /** Returns false if no request awaits this message. */
  resolve(response: Message): boolean {
    if (this.#awaited?.type !== response.type) return false
    this.#awaited.resolve(response)
    this.#awaited = undefined
    return true
  }

  close(reason: MirrorError): void {
    if (this.#closeReason) return
    this.#closeReason = reason
    this.#awaited?.reject(reason)
    this.#link.close(reason)
  }
}
