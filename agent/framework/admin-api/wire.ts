/** The format of admin calls over the API and between nodes. docs/reference/admin-api.md describes it. */
import { ApiError } from '../../../api/object/api-error.ts'
import { within } from '../../../mesh/clock/deadline.ts'
import { AdminRefusal } from '../admin-rpc.ts'

export const adminGroup = 'admin.skein.local'
export const callsPath = `/apis/${adminGroup}/v1/calls/`
export const requestAnnotation = `${adminGroup}/request`
export const nodeAnnotation = `${adminGroup}/node`
/** Optional headers, for the history: the command that makes the call, and an ID that all its calls share. */
export const commandHeader = 'skein-command'
export const sessionHeader = 'skein-session'
/** Optional: the namespace of the command or its context. It applies only if the user may not make the call in the whole cluster. */
export const namespaceHeader = 'skein-namespace'
export const maxRequestBytes = 1024 * 1024
const maxPartBytes = 64 * 1024 * 1024
const heartbeatMs = 8000
const silenceMs = 90_000

/** A response is one result, or any number of items or of byte chunks. `hasWritten` only travels between nodes. */
export type Part = { result: unknown } | { item: unknown } | { bytes: Uint8Array } | { hasWritten: true }

/** The response ended early, so the outcome of the call is unknown. */
export class CallInterrupted extends ApiError {
  constructor(reason: string) {
    super(502, 'BadGateway', `${reason}: check whether the command had an effect before you repeat it`)
  }
}

export function apiErrorOf(error: unknown): ApiError {
  // Handlers throw plain errors for bad input too.
  return error instanceof ApiError ? error : new ApiError(400, 'BadRequest', (error as Error).message)
}

/** JSON. If the field `data` holds bytes, they follow the other fields after a NUL. */
export function encodeRequest(request: unknown): Buffer {
  const { data, ...others } = (request ?? {}) as { data?: unknown }
  const body =
    data instanceof Uint8Array
      ? Buffer.concat([Buffer.from(`${JSON.stringify(others)}\0`), data])
      : Buffer.from(JSON.stringify(request ?? {}))
  checkRequestSize(body.length)
  return body
}

export function checkRequestSize(sizeBytes: number): void {
  if (sizeBytes > maxRequestBytes)
    throw new AdminRefusal(`the request is larger than the limit of ${maxRequestBytes} bytes`)
}

export function decodeRequest(body: Uint8Array): unknown {
  checkRequestSize(body.length)
  const end = body.indexOf(0)
  let fields: unknown
  try {
    fields = JSON.parse(new TextDecoder().decode(end < 0 ? body : body.subarray(0, end)) || '{}')
  } catch {
    throw new AdminRefusal('the request is not JSON')
  }
  if (typeof fields !== 'object' || Array.isArray(fields)) throw new AdminRefusal('the request is not a JSON object')
  return end < 0 ? fields : { ...fields, data: body.subarray(end + 1) }
}

const line = (value: object): Buffer => Buffer.from(`${JSON.stringify(value)}\n`)

/** Lines of JSON; `{"bytes":N}` is followed by N bytes. The last line has `isDone` or `error`, and `{}` is a heartbeat. */
export async function* encodeResponse(parts: AsyncGenerator<Part>): AsyncGenerator<Uint8Array> {
  const silent = new Error('no part yet')
  try {
    for (let next = parts.next(); ;) {
      const step = await within(heartbeatMs, next, () => silent).catch((error) => {
        if (error !== silent) throw error
      })
      if (!step) yield line({})
      else if (step.done) break
      else {
        const part = step.value
        yield 'bytes' in part ? Buffer.concat([line({ bytes: part.bytes.length }), part.bytes]) : line(part)
        next = parts.next()
      }
    }
    yield line({ isDone: true })
  } catch (error) {
    const { code, message } = apiErrorOf(error)
    yield line({ error: { code, message } })
  } finally {
    // The caller has gone, so nobody could get an error of the clean-up.
    await parts.return(undefined).catch(() => {})
  }
}

/** `read` resolves to undefined at the end. Throws the other side's error as an ApiError, or CallInterrupted. */
export async function* decodeResponse(read: () => Promise<Uint8Array | undefined>, from: string): AsyncGenerator<Part> {
  let rest: Uint8Array = new Uint8Array()
  /** Takes the next bytes of the response, at most as many as `lengthIn` says. */
  const take = async (lengthIn: (bytes: Uint8Array) => number): Promise<Uint8Array> => {
    if (rest.length === 0) {
      const late = () => new CallInterrupted(`${from} has sent nothing for ${silenceMs / 1000} s`)
      const chunk = await within(
        silenceMs,
        read().catch(() => undefined),
        late,
      )
      if (chunk === undefined) throw new CallInterrupted(`the connection to ${from} was lost`)
      rest = chunk
    }
    const taken = rest.subarray(0, lengthIn(rest))
    rest = rest.subarray(taken.length)
    return taken
  }
  for (;;) {
    const pieces: Uint8Array[] = []
    for (let sizeBytes = 0; pieces.at(-1)?.at(-1) !== 0x0a; sizeBytes += pieces.at(-1)!.length) {
      if (sizeBytes > maxPartBytes) throw new CallInterrupted(`${from} sent a line of over ${maxPartBytes} bytes`)
      pieces.push(await take((bytes) => bytes.indexOf(0x0a) + 1 || bytes.length))
    }
    const { isDone, error, bytes = 0, ...part } = JSON.parse(Buffer.concat(pieces).toString())
    if (isDone) return
    if (error) throw new ApiError(Number(error.code), '', String(error.message))
    if ('result' in part || 'item' in part || 'hasWritten' in part) yield part
    for (let left = Math.floor(bytes); left > 0;) {
      const chunk = await take(() => left)
      left -= chunk.length
      yield { bytes: chunk }
    }
  }
}

/** Starts the generator at once, so that its `finally` runs even if the body is never read. */
export function bodyOf(chunks: AsyncGenerator<Uint8Array>, signal: AbortSignal): ReadableStream<Uint8Array> {
  let first: Promise<IteratorResult<Uint8Array>> | undefined = chunks.next()
  const cancel = () => void chunks.return(undefined)
  if (signal.aborted) cancel()
  else signal.addEventListener('abort', cancel, { once: true })
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await (first ?? chunks.next())
      first = undefined
      if (done || signal.aborted) controller.close()
      else controller.enqueue(value)
    },
    cancel,
  })
}

export function responseOf(parts: AsyncGenerator<Part>, signal: AbortSignal): Response {
  return new Response(bodyOf(encodeResponse(parts), signal), { headers: { 'content-type': 'application/jsonl' } })
}
