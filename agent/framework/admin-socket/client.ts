import { commandHeader, encodeRequest, sessionHeader } from '../admin-api/wire.ts'
import {
  AdminRefusal,
  type ByteStreamCall,
  type ItemStreamCall,
  type JsonCall,
  type RequestArgument,
} from '../admin-rpc.ts'
import { pathPrefix, unframed } from './wire.ts'

/** What to do if no node is running. A service that is restarting, or that exits at each start, looks the same. */
export const startAdvice =
  'start it with skein install or skein start; if it is already installed, see journalctl -u skein'

let headers: Record<string, string> = {}

/** Names the command, such as `node remove`, that makes this process's calls from now on. */
export function beginCommand(path: string): void {
  headers = { [commandHeader]: path, [sessionHeader]: crypto.randomUUID() }
}

export const commandHeaders = (): Record<string, string> => headers

/** No node listens on the socket. */
export class NoNodeRuns extends Error {
  override readonly name = 'NoNodeRuns'
}

/** Calls the node that listens on this socket. Throws NoNodeRuns, AdminRefusal, or an Error with the node's message. */
export async function askAdmin<Request, Result>(
  socket: string,
  call: JsonCall<Request, Result>,
  ...[request]: RequestArgument<NoInfer<Request>>
): Promise<Result> {
  const response = await post(socket, call.name, request)
  return (await response.json()) as Result
}

/** Reads a stream of bytes as fast as it is consumed. Throws as `askAdmin` does, and if the stream is incomplete. */
export function streamAdmin<Request>(
  socket: string,
  call: ByteStreamCall<Request>,
  ...[request]: RequestArgument<NoInfer<Request>>
): AsyncGenerator<Uint8Array> {
  return readStream(socket, call.name, request)
}

/** Reads a stream of JSON values. Throws as `streamAdmin` does. */
export async function* streamAdminItems<Request, Item>(
  socket: string,
  call: ItemStreamCall<Request, Item>,
  ...[request]: RequestArgument<NoInfer<Request>>
): AsyncGenerator<Item> {
  for await (const line of linesOf(readStream(socket, call.name, request))) yield JSON.parse(line)
}

/** Splits UTF-8 text into lines. */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop()!
    yield* lines
  }
  if (rest !== '') yield rest
}

async function* readStream(socket: string, name: string, request: unknown): AsyncGenerator<Uint8Array> {
  const ending = new AbortController()
  try {
    const response = await post(socket, name, request, ending.signal)
    if (response.body === null) return
    yield* unframed(response.body)
  } finally {
    ending.abort()
  }
}

async function post(socket: string, name: string, request: unknown, signal?: AbortSignal): Promise<Response> {
  const response = await postToSocket(socket, pathPrefix + name, encodeRequest(request), signal)
  if (response.ok) return response
  const { error } = (await response.json()) as { error: string }
  if (response.status === 500) throw new Error(error)
  throw new AdminRefusal(error)
}

export async function postToSocket(
  unix: string,
  path: string,
  body?: Uint8Array | string,
  signal?: AbortSignal,
): Promise<Response> {
  try {
    return await fetch(`http://node${path}`, {
      unix,
      method: 'POST',
      headers,
      body,
      signal,
      timeout: false,
    })
  } catch (error) {
    const code = (error as { code?: string }).code ?? ''
    if (code === 'ECONNRESET') {
      throw new Error(
        'the agent stopped before it responded: wait until skein status shows that it is ready, and repeat the command if it had no effect',
        { cause: error },
      )
    }
    if (!['ENOENT', 'ECONNREFUSED', 'FailedToOpenSocket', 'ConnectionRefused'].includes(code)) throw error
    throw new NoNodeRuns(`no node is running here: ${startAdvice}`, { cause: error })
  }
}
