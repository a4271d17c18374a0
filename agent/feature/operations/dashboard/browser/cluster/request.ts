import { parseExactJson } from '../../../../../../api/object/long-number.ts'
import type { FieldError } from '../../model/field-position.ts'
import { sessionHeader, sessionStorageKey } from '../../model/protocol.ts'
import { remembered } from '../state/live.ts'
import { texts } from '../text/texts.ts'

/** Empty if nobody is signed in. Local storage is scoped to the origin including its port, unlike a cookie. */
export const sessionSecret = remembered(sessionStorageKey)

export class RequestError extends Error {
  constructor(
    /** The HTTP status, or 0 if the node was not reached. */
    readonly code: number,
    message: string,
    readonly causes: Partial<FieldError>[] = [],
  ) {
    super(message)
  }
}

export interface RequestOptions {
  method?: string
  body?: unknown
  contentType?: string
  accept?: string
  signal?: AbortSignal
  warn?(warning: string): void
}

/** Sends a request to the dashboard's own server. Rejects with RequestError. */
export async function requestNode<Answer>(path: string, asking: RequestOptions = {}): Promise<Answer> {
  return readAnswer(await fetchNode(path, asking), asking)
}

export function fetchNode(path: string, asking: RequestOptions): Promise<Response> {
  const { body, method = body ? 'POST' : 'GET', contentType = 'application/json', accept = 'application/json' } = asking
  const headers = { [sessionHeader]: sessionSecret.value, accept, ...(body ? { 'content-type': contentType } : {}) }
  const init = { method, headers, body: JSON.stringify(body), signal: asking.signal }
  return fetch(path, init).catch(() => {
    throw new RequestError(0, texts.shell.unreachable)
  })
}

export async function readAnswer<Answer>(response: Response, asking: RequestOptions = {}): Promise<Answer> {
  const text = await response.text()
  const answer = text && response.headers.get('content-type')?.includes('json') ? parseExactJson(text) : undefined
  for (const warning of response.headers.get('warning')?.split('299 - "').slice(1) ?? []) {
    asking.warn?.(warning.slice(0, warning.lastIndexOf('"')).replaceAll('\\"', '"'))
  }
  if (response.ok) return answer as Answer
  const status = answer as { message?: string; details?: { causes?: FieldError[] } } | undefined
  throw new RequestError(response.status, status?.message ?? (text || response.statusText), status?.details?.causes)
}

/** Sends a request to the Kubernetes API, with the permissions of the signed-in user. */
export const requestApi = <Answer>(path: string, asking?: RequestOptions) =>
  requestNode<Answer>(`/kubernetes${path}`, asking)

export const patch = (path: string, body: unknown, form: 'merge' | 'json' | 'strategic-merge' = 'merge') =>
  requestApi(path, { method: 'PATCH', body, contentType: `application/${form}-patch+json` })

export type Query = Record<string, string | number | boolean | undefined>

export function withQuery(path: string, query: Query): string {
  const given = Object.entries(query).flatMap(([name, value]) => (value ? [[name, String(value)]] : []))
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`
}

/** Forgets a session that the node does not know any more. */
export function forgetIfOver(error: unknown): void {
  if (error instanceof RequestError && error.code === 401) sessionSecret.set('')
}
