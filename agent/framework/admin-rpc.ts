import { type CommandAuthor, runAs, streamAs } from './author/command-author.ts'
import { type Field, FieldError, type Fields, field, type ObjectOf } from './request-schema.ts'

/**
 * Admin calls are the requests that `skein` commands send to the node on the same machine, over a Unix socket that only root
 * can open. Each call is declared once, in the `rpc.ts` of the code that serves it:
 *
 *     export const removeReceiverCall = adminCall('notify-remove', { name: field.string }).returns<void>()
 *
 * The node lists `handle(removeReceiverCall, async ({ name }) => ...)` under `admin` in the result of its `start`. A command
 * calls `askNode(flags, removeReceiverCall, { name })`. Both get their types from the declaration.
 *
 * The command and the node can be of different releases. Add only optional fields to a call. If an older release would
 * misunderstand a request or a response, declare a call with a new name.
 */
interface Call<Request> {
  /** On the wire: `POST /v1/NAME`. */
  readonly name: string
  readonly request: Field<Request>
}

/** The response is one JSON value. */
export interface JsonCall<Request, Response> extends Call<Request> {
  readonly kind: 'json'
  /** Never set. It carries the type. */
  readonly response?: [Response]
}

/** The response is a stream of bytes. */
export interface ByteStreamCall<Request> extends Call<Request> {
  readonly kind: 'bytes'
}

/** The response is a stream of JSON values, one on each line. */
export interface ItemStreamCall<Request, Item> extends Call<Request> {
  readonly kind: 'items'
  /** Never set. It carries the type. */
  readonly item?: [Item]
}

export type RequestOf<Declared extends Call<unknown>> = ReturnType<Declared['request']>

/** A caller can leave out a request that has no required field. */
export type RequestArgument<Request> = Record<never, never> extends Request ? [request?: Request] : [request: Request]

interface CallBuilder<Request> {
  returns<Response>(): JsonCall<Request, Response>
  streamsBytes(): ByteStreamCall<Request>
  streams<Item>(): ItemStreamCall<Request, Item>
}

/** Declares a call by its name and the fields of its request. One of the result's methods declares the response. */
export function adminCall(name: string): CallBuilder<Record<string, never>>
export function adminCall<Shape extends Fields>(name: string, fields: Shape): CallBuilder<ObjectOf<Shape>>
export function adminCall(name: string, fields: Fields = {}): CallBuilder<unknown> {
  const request = field.object(fields)
  return {
    returns: () => ({ kind: 'json', name, request }),
    streamsBytes: () => ({ kind: 'bytes', name, request }),
    streams: () => ({ kind: 'items', name, request }),
  }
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
  /** @param author is recorded for what the call writes */
  respond(body: unknown, signal: AbortSignal, author?: CommandAuthor): Promise<unknown> | AsyncIterable<Uint8Array>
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
    respond(body, signal, author) {
      const request = checkedRequest(call, body)
      if (call.kind === 'json' && author) return runAs(author, async () => serve(request, signal))
      const result = serve(request, signal)
      if (call.kind === 'json') return Promise.resolve(result)
      if (call.kind === 'bytes') return result as AsyncIterable<Uint8Array>
      const lines = jsonLines(result as AsyncIterable<unknown>)
      return author ? streamAs(author, lines) : lines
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

async function* jsonLines(items: AsyncIterable<unknown>): AsyncGenerator<Uint8Array> {
  for await (const item of items) yield Buffer.from(`${JSON.stringify(item)}\n`)
}

/** The calls that a node serves. Each component adds its handlers when it has started. */
export class AdminRegistry {
  readonly #handlers = new Map<string, AdminHandler>()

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

  get(name: string): AdminHandler | undefined {
    return this.#handlers.get(name)
  }

  /** Makes a call within the node's own process. Resolves to undefined if its component has not started. */
  async call<Request, Response>(
    call: JsonCall<Request, Response>,
    ...[request]: RequestArgument<NoInfer<Request>>
  ): Promise<Response | undefined> {
    return (await this.get(call.name)?.respond(request, new AbortController().signal)) as Response | undefined
  }
}
