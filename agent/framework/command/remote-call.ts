import { ApiError } from '../../../api/object/api-error.ts'
import { printable } from '../../../mesh/logger/printable.ts'
import { callsPath, decodeResponse, encodeRequest, namespaceHeader, type Part } from '../admin-api/wire.ts'
import { commandHeaders } from '../admin-socket/client.ts'
import { CommandError } from '../command.ts'
import type { ClusterConnection, EntryChoice } from './cluster-connection.ts'

/** Where a command's calls go, if not to the node on this machine. */
export interface RemoteTarget {
  /** By default, the node at the other end of the connection. */
  node?: string
  /** The connection is root's socket, which serves only admin calls, and not the API of a kubeconfig. */
  isSocket: boolean
  /** Connects on first use. */
  connection(): Promise<ClusterConnection>
  /** Closes the connection, so that the next call reads the kubeconfig again. Without a choice, the last choice stays. */
  reconnect?(entry?: EntryChoice): Promise<void>
  /** A sign-in link for a browser on this machine. Undefined unless the context is from `skein login`. */
  dashboardLink?(): Promise<string | undefined>
}

/** A call has failed. `code` is an HTTP status: after 502 the outcome is unknown, and 503 may pass. */
export class RemoteCallError extends CommandError {
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message.split('\n').map(printable).join('\n'))
  }
}

/** @param namespace for a user who may not make the call in the whole cluster. By default, that of the context. */
export async function* remoteCall(
  target: RemoteTarget,
  name: string,
  request: unknown,
  namespace?: string,
): AsyncGenerator<Part> {
  const connection = await target.connection()
  const ending = new AbortController()
  try {
    const query = target.node === undefined ? '' : `?node=${encodeURIComponent(target.node)}`
    const fallback = namespace ?? connection.namespace
    const headers = { ...commandHeaders(), ...(fallback && { [namespaceHeader]: encodeURIComponent(fallback) }) }
    const init = { method: 'POST', headers, body: encodeRequest(request), signal: ending.signal }
    const response = await connection.fetch(`${callsPath}${name}${query}`, init)
    if (!response.headers.get('content-type')?.startsWith('application/jsonl'))
      throw await refusalOf(response, connection)
    const reader = response.body!.getReader()
    yield* decodeResponse(async () => (await reader.read()).value, connection.name)
    // Reading to the end keeps the connection for the next call.
    await reader.read().catch(() => undefined)
  } catch (error) {
    throw error instanceof ApiError ? new RemoteCallError(error.code, error.message) : error
  } finally {
    ending.abort()
  }
}

export async function refusalOf(response: Response, { name }: ClusterConnection): Promise<RemoteCallError> {
  const { status } = response
  if (status === 401)
    return new RemoteCallError(401, `${name} does not accept these credentials: they have expired or were revoked`)
  const { message, error } = Object(await response.json().catch(() => undefined))
  const unserved = `${name} does not serve this request (HTTP ${status}): it is not a Skein cluster`
  return new RemoteCallError(status, String(message ?? error ?? unserved))
}
