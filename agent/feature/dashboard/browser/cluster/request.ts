import { parseExactJson } from '../../../../../api/object/long-number.ts'
import type { FieldFault } from '../../model/field-place.ts'
import { sessionHeader } from '../../protocol.ts'
import { remembered } from '../live.ts'
import { texts } from '../texts.ts'

/** Empty: nobody is signed in. Storage belongs to the origin with its port, which a cookie would not. */
export const sessionSecret = remembered('session')

export class Refusal extends Error {
  constructor(
    /** Of HTTP; 0 when the node was not reached. */
    readonly code: number,
    message: string,
    readonly causes: Partial<FieldFault>[] = [],
  ) {
    super(message)
  }
}

export interface Asking {
  method?: string
  body?: unknown
  contentType?: string
  accept?: string
  signal?: AbortSignal
  warn?(warning: string): void
}

/** Asks the page's own server. Rejects with a Refusal. */
export async function askNode<Answer>(path: string, asking: Asking = {}): Promise<Answer> {
  const { body, method = body ? 'POST' : 'GET', contentType = 'application/json', accept = 'application/json' } = asking
  const headers = { [sessionHeader]: sessionSecret.value, accept, ...(body ? { 'content-type': contentType } : {}) }
  const init = { method, headers, body: JSON.stringify(body), signal: asking.signal }
  const response = await fetch(path, init).catch(() => {
    throw new Refusal(0, texts.shell.unreachable)
  })
  const text = await response.text()
  const answer = text && response.headers.get('content-type')?.includes('json') ? parseExactJson(text) : undefined
  for (const warning of response.headers.get('warning')?.split('299 - "').slice(1) ?? []) {
    asking.warn?.(warning.slice(0, warning.lastIndexOf('"')).replaceAll('\\"', '"'))
  }
  if (response.ok) return answer as Answer
  const status = answer as { message?: string; details?: { causes?: FieldFault[] } } | undefined
  throw new Refusal(response.status, status?.message ?? (text || response.statusText), status?.details?.causes)
}

/** Asks the Kubernetes API, with the rights of who has signed in. */
export const askApi = <Answer>(path: string, asking?: Asking) => askNode<Answer>(`/kubernetes${path}`, asking)

export const patch = (path: string, body: unknown, form: 'merge' | 'json' | 'strategic-merge' = 'merge') =>
  askApi(path, { method: 'PATCH', body, contentType: `application/${form}-patch+json` })

export type Query = Record<string, string | number | boolean | undefined>

export function withQuery(path: string, query: Query): string {
  const given = Object.entries(query).flatMap(([name, value]) => (value ? [[name, String(value)]] : []))
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`
}

/** Forgets a session that the node does not know any more. */
export function forgetIfOver(error: unknown): void {
  if (error instanceof Refusal && error.code === 401) sessionSecret.set('')
}
