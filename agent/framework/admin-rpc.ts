import {
  type ByteStreamCall,
  type Call,
  CallBuilder,
  type ItemStreamCall,
  type JsonCall,
} from './admin-call/builder.ts'
import type { CallPolicy } from './admin-call/policy.ts'
import { type CommandAuthor, runAs, streamAs } from './author/command-author.ts'
import { FieldError, type Fields, field, type ObjectOf } from './request-schema.ts'

export type { ByteStreamCall, ItemStreamCall, JsonCall }

export type RequestOf<Declared extends Call<unknown>> = ReturnType<Declared['request']>

/** A caller can leave out a request that has no required field. */
export type RequestArgument<Request> = Record<never, never> extends Request ? [request?: Request] : [request: Request]

/**
 * Declares an admin call: a request that a `skein` command or the dashboard sends to a node. Each call is declared once, in the
 * `rpc.ts` of the code that serves it:
 *
 *     export const removeReceiverCall = adminCall('notify-remove', { name: field.string }).delegable().logs('name').returns<void>()
 *
 * The node lists `handle(removeReceiverCall, async ({ name }) => ...)` under `admin` in the result of its `start`. A command
 * calls `askNode(flags, removeReceiverCall, { name })`. Both get their types from the declaration. Unless the methods of
 * `CallBuilder` say otherwise, a call is a change that needs a cluster administrator, and its text arguments are secret.
 *
 * The command and the node can be of different releases and on different machines. Add only optional fields to a call. If an
 * older release would misunderstand a request or a response, declare a call with a new name.
 */
export function adminCall(name: string): CallBuilder<Record<string, never>>
export function adminCall<Shape extends Fields>(name: string, fields: Shape): CallBuilder<ObjectOf<Shape>>
export function adminCall(name: string, fields: Fields = {}): unknown {
  return new CallBuilder(name, field.object(fields), Object.keys(fields))
}

/** An error that the user caused or can fix. The command prints only its message. */
export class AdminRefusal extends Error {
  override readonly name = 'AdminRefusal'
}

export const needsFullPeer =
  'this is an edge node, which has neither the keys nor the state of the cluster: run this command on a full peer'

/** The server's side of one call. `handle` creates it. */
export interface AdminHandler {
  readonly name: string
  readonly kind: 'json' | 'bytes' | 'items'
  readonly policy: CallPolicy
  /** Returns the fields that the call knows. Throws AdminRefusal. */
  check(body: unknown): object
  /** @param author is recorded for what the call writes */
  respond(body: unknown, signal: AbortSignal, author?: CommandAuthor): Promise<unknown> | AsyncIterable<unknown>
}

/**
 * Binds a call to the function that serves it. The function gets a request that matches the schema, and a signal that is
 * aborted when the caller disconnects. An error that it throws is sent to the caller. A stream is read only as fast as the
 * caller reads, and is ended (`return()`) when the caller disconnects.
 */
export function handle<Request, Response>(
  call: JsonCall<Request, Response>,
  serve: (request: Request, signal: AbortSignal) => NoInfer<Response | Promise<Response>>,
): AdminHandler
export function handle<Request>(
  call: ByteStreamCall<Request>,
  serve: (request: Request, signal: AbortSignal) => AsyncIterable<Uint8Array>,
): AdminHandler
export function handle<Request, Item>(
  call: ItemStreamCall<Request, Item>,
  serve: (request: Request, signal: AbortSignal) => AsyncIterable<NoInfer<Item>>,
): AdminHandler
export function handle<Request>(
  call: JsonCall<Request, unknown> | ByteStreamCall<Request> | ItemStreamCall<Request, unknown>,
  serve: (request: Request, signal: AbortSignal) => unknown,
): AdminHandler {
  return {
    name: call.name,
    kind: call.kind,
    policy: call.policy,
    check: (body) => checkedRequest(call, body) as object,
    respond(body, signal, author) {
      const request = checkedRequest(call, body)
      if (call.kind === 'json' && author) return runAs(author, async () => serve(request, signal))
      const result = serve(request, signal)
      if (call.kind === 'json') return Promise.resolve(result)
      const stream = result as AsyncIterable<unknown>
      return author && call.kind === 'items' ? streamAs(author, stream) : stream
    },
  }
}

function checkedRequest<Request>({ name, request }: Call<Request>, body: unknown): Request {
  try {
    return request(body ?? {}, '')
  } catch (error) {
    throw error instanceof FieldError ? new AdminRefusal(`invalid ${name} request: ${error.message}`) : error
  }
}

/** The calls that a node serves. Each component adds its handlers when it has started. */
export class AdminRegistry {
  readonly #handlers = new Map<string, AdminHandler>()
  readonly #standIns = new Map<string, AdminHandler>()

  constructor(handlers: readonly AdminHandler[] = []) {
    this.add(handlers)
  }

  /** Throws if a name already has a handler. */
  add(handlers: readonly AdminHandler[]): void {
    for (const handler of handlers) {
      if (this.#handlers.has(handler.name)) throw new Error(`the admin call ${handler.name} is registered twice`)
      this.#handlers.set(handler.name, handler)
    }
  }

  /** Serves the call until `add` registers its handler. */
  addStandIn(handler: AdminHandler): void {
    this.#standIns.set(handler.name, handler)
  }

  get(name: string): AdminHandler | undefined {
    return this.#handlers.get(name) ?? this.#standIns.get(name)
  }

  /** Makes a call within the node's own process. Resolves to undefined if its component has not started. */
  call<Request, Item>(
    call: ItemStreamCall<Request, Item>,
    request: NoInfer<Request>,
  ): Promise<AsyncIterable<Item> | undefined>
  call<Request, Response>(
    call: JsonCall<Request, Response>,
    ...[request]: RequestArgument<NoInfer<Request>>
  ): Promise<Response | undefined>
  async call({ name }: { name: string }, request?: unknown): Promise<unknown> {
    return this.get(name)?.respond(request, new AbortController().signal)
  }
}
