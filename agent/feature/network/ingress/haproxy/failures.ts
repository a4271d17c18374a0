/** What happens to a request whose pod fails, or whose client leaves. */
import type { Lines } from './syntax.ts'

/** The idempotent methods of HTTP (RFC 9110, section 9.2.2), and the methods of WebDAV that only read. */
const idempotentMethods = 'GET HEAD OPTIONS TRACE PUT DELETE PROPFIND REPORT'

/** Which requests are sent again if a pod closes the connection without a response. */
export type Repetition = 'all' | 'idempotent' | 'none'

/**
 * For an HTTP backend, before its other rules. In a TCP backend, `abortonclose` would drop the data of a client that
 * closes while the pod is being connected.
 */
export const failureRules = (repetition: Repetition): Lines => [
  'option abortonclose',
  repetition !== 'none' && 'retry-on conn-failure empty-response',
  repetition === 'idempotent' && `http-request disable-l7-retry unless { method ${idempotentMethods} }`,
  'http-after-response set-var(txn.answered) bool(1) unless { status 100 102:199 }',
  'filter lua.always-answer',
]
