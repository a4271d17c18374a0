/**
 * Records what a node writes for an administrator's command as that person's change. The handlers of admin calls write through
 * their components' own clients and stores, so the command follows the asynchronous calls, and the store asks for it at each commit.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { parseMessage, trailersText } from '../../../api/object/trailers.ts'
import type { Transaction } from '../../../mesh/store/store.ts'

/** Root on a node. */
export const rootUserName = 'skein:root'

export interface CommandAuthor {
  user: string
  /** The ID of the client certificate with which the user called. */
  certificateId?: string
  /** Such as `snapshot schedule`. */
  command: string
  /** The same for all calls of one command. */
  session: string
  /** The call and its arguments: the message of a write that has none. */
  action?: string
  /** Set when the call has written to the store, which gives it an entry in the history. */
  hasWritten?: boolean
}

/** Timers and loops that a command has started keep its scope, so the author is removed when the command ends. */
const scopes = new AsyncLocalStorage<{ author?: CommandAuthor }>()

export async function runAs<T>(author: CommandAuthor | undefined, work: () => Promise<T>): Promise<T> {
  const scope = { author }
  try {
    return await scopes.run(scope, work)
  } finally {
    scope.author = undefined
  }
}

export async function* streamAs<T>(author: CommandAuthor | undefined, items: AsyncIterable<T>): AsyncGenerator<T> {
  const scope = { author }
  const iterator = items[Symbol.asyncIterator]()
  const next = () => scopes.run(scope, () => iterator.next())
  try {
    for (let step = await next(); !step.done; step = await next()) yield step.value
  } finally {
    try {
      await scopes.run(scope, () => iterator.return?.())
    } finally {
      scope.author = undefined
    }
  }
}

/** The caller of the running admin call. */
export const currentAuthor = (): CommandAuthor | undefined => scopes.getStore()?.author

/** For work that a command only sets off, and for writes that name their author themselves. */
export function outsideCommand<T>(work: () => T): T {
  return scopes.getStore() === undefined ? work() : scopes.run({}, work)
}

/** For another node that does a part of the command. */
export function authorText(): string | undefined {
  const author = scopes.getStore()?.author
  return author && JSON.stringify([author.user, author.command, author.session])
}

export function parseAuthor(text: string | undefined): CommandAuthor | undefined {
  if (text === undefined) return undefined
  const [user = '', command = '', session = ''] = (JSON.parse(text) as unknown[]).map(String)
  return { user, command, session }
}

const isComponent = (user: string): boolean =>
  user.startsWith('system:skein:') || user === 'system:mesh' || user === rootUserName

/** The transaction with the author of the running command, if there is one. A controller's write stays its own. */
export function withCommandAuthor(transaction: Transaction): Transaction {
  const acting = scopes.getStore()?.author
  const { author, term, cause, message = '' } = transaction
  if (!acting || transaction.class !== 'durable' || (term ?? cause) !== undefined) return transaction
  acting.hasWritten = true
  if (!isComponent(author.user)) return transaction
  const { message: text, reason } = parseMessage(message)
  const trailers = trailersText({ tool: `skein ${acting.command}`, session: acting.session, reason })
  return { ...transaction, author: { ...author, user: acting.user }, message: (text || acting.action || '') + trailers }
}

/** The command that made an operation, such as `skein node remove`, if `withCommandAuthor` has recorded one. */
export function commandOf({ message }: { message?: string }): string | undefined {
  const { tool } = parseMessage(message)
  const [program, verb] = tool?.split(' ') ?? []
  return program === 'skein' && verb !== undefined ? tool : undefined
}
