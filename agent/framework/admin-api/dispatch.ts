/** The one path of an admin call, whether it came from the local socket, the API, the dashboard or another node. */
import { ApiError } from '../../../api/object/api-error.ts'
import { type Assessment, assess } from '../admin-call/policy.ts'
import { type AdminHandler, AdminRefusal, type AdminRegistry } from '../admin-rpc.ts'
import type { CommandAuthor } from '../author/command-author.ts'
import { apiErrorOf, commandHeader, nodeAnnotation, type Part, requestAnnotation, sessionHeader } from './wire.ts'

export interface CallRequest {
  name: string
  fields: unknown
  /** The target. By default, this node. */
  node?: string
}

/** Completes the audit record of a call. */
export type Finish = (failure?: ApiError) => void

export interface AdminNode {
  registry: Pick<AdminRegistry, 'get'>
  name?: string
  /** The components that can still add handlers. */
  starting?(): readonly string[]
  /** Why a call has no handler, if not because of this node's release. */
  unknownReason?(): string | undefined
  forward?(call: Required<CallRequest>, author: CommandAuthor, signal: AbortSignal): AsyncIterable<Part>
  /** Adds an entry to the history for a change that wrote nothing to the store. */
  record?(author: CommandAuthor): void
  /** Begins the audit record of a change by root. The API server audits all other callers. */
  auditRoot?(call: PreparedCall): Finish
}

export interface PreparedCall extends Assessment {
  name: string
  /** Absent if only the target node may know the call. */
  kind?: AdminHandler['kind']
  /** The call cannot run: `run` throws this. */
  refusal?: Error
  annotations: Record<string, string>
  /** The caller must have been authorized. */
  run(author: CommandAuthor, signal: AbortSignal, finish?: Finish): AsyncGenerator<Part>
}

export function authorOf(user: string, name: string, headers: Headers): CommandAuthor {
  const header = (key: string) => headers.get(key)?.slice(0, 128)
  return { user, command: header(commandHeader) || name, session: header(sessionHeader) || crypto.randomUUID() }
}

export function prepareCall(self: AdminNode, { name, fields, node }: CallRequest): PreparedCall {
  const handler = self.registry.get(name)
  const target = node === self.name ? undefined : node
  let refusal: Error | undefined = handler || target !== undefined ? undefined : notServed(self, name)
  let assessment = assess(name, handler?.policy ?? {}, Object(fields), undefined)
  try {
    if (handler) assessment = assess(name, handler.policy, Object(fields), handler.check(fields))
  } catch (error) {
    refusal = error as Error
  }
  // Nothing runs, and the reason is no secret.
  if (refusal && !handler) assessment = { ...assessment, isRead: true, delegation: 'anywhere' }
  const { text, hasSecrets, isInHistory } = assessment
  const partsFor = (author: CommandAuthor, signal: AbortSignal): AsyncIterable<Part> => {
    if (refusal) throw refusal
    if (target === undefined) return localParts(handler!, fields, author, signal)
    if (!self.forward) throw new AdminRefusal('this node cannot pass a command on to another node: use a full peer')
    return self.forward({ name, fields, node: target }, author, signal)
  }
  return {
    ...assessment,
    name,
    refusal,
    kind: handler?.kind,
    annotations: { [requestAnnotation]: text, ...(node && { [nodeAnnotation]: node }) },
    async *run(author, signal, finish) {
      author.action = `${text.replace(/ \{\}$/, '')}${node ? ` on ${node}` : ''}`
      let failure: ApiError | undefined = new ApiError(499, 'Cancelled', 'the caller disconnected before the end')
      try {
        for await (const part of partsFor(author, signal)) {
          if ('result' in part) failure = undefined
          if ('hasWritten' in part) author.hasWritten = true
          else yield part
        }
        if (!signal.aborted) failure = undefined
      } catch (error) {
        const { code, reason, message } = apiErrorOf(error)
        failure = new ApiError(code, reason, hasSecrets ? 'the call failed' : message)
        throw error
      } finally {
        if (isInHistory && !failure && !author.hasWritten) self.record?.(author)
        finish?.(failure)
      }
    },
  }
}

async function* localParts(
  handler: AdminHandler,
  fields: unknown,
  author: CommandAuthor,
  signal: AbortSignal,
): AsyncGenerator<Part> {
  const response = handler.respond(fields, signal, author)
  if (!(Symbol.asyncIterator in response)) return yield { result: (await response) ?? null }
  for await (const item of response) yield handler.kind === 'bytes' ? { bytes: item as Uint8Array } : { item }
}

function notServed(self: AdminNode, name: string): ApiError {
  const starting = self.starting?.() ?? []
  if (starting.length > 0)
    return new ApiError(503, 'ServiceUnavailable', `this node is still starting (${starting.join(', ')}): try again`)
  const reason = self.unknownReason?.()
  if (reason !== undefined) return new ApiError(400, 'BadRequest', reason)
  return new ApiError(
    404,
    'NotFound',
    `the running node does not know /v1/${name}: it runs another release than this command`,
  )
}
