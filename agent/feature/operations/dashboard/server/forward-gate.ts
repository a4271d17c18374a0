/** Authorizes requests to a port-forward link, and rewrites them for the pod. Pure. */
import { headText, parseHead } from '../../../../../api/codec/http-head.ts'
import { digestOf } from './secrets.ts'

export const entryPath = '/.skein-forward/'
const cookiePrefix = 'skein-forward-'

export interface Gate {
  secret: string
  ownPort: number
  isSecure: boolean
}

/** Either Skein's own response, or the head for the pod and the number of bytes that may follow it. */
export type ForwardDecision = { answer: string } | { head: string; bodyBytes: number }

export function plainResponse(status: string, text: string, own: string[] = []): string {
  const headers = new Headers({
    'content-type': 'text/plain; charset=utf-8',
    'content-length': String(Buffer.byteLength(text)),
    'x-content-type-options': 'nosniff',
    'cache-control': 'no-store',
    'referrer-policy': 'no-referrer',
    connection: 'close',
  })
  return `${headText(`HTTP/1.1 ${status}`, headers, own)}${text}`
}

const refuse = (status: string, text: string): ForwardDecision => ({ answer: plainResponse(status, `${text}\n`) })

/** `text`: the head of a request without its empty line. */
export function authorizeForward(text: string, { secret, ownPort, isSecure }: Gate): ForwardDecision {
  const parsed = parseHead(text)
  if (!parsed) return refuse('400 Bad Request', 'This link supports only HTTP: use kubectl port-forward.')
  const { first, headers } = parsed
  const ownCookie = `${cookiePrefix}${ownPort}=${secret}`
  if (digestOf(first) === digestOf(`GET ${entryPath}${secret} HTTP/1.1`)) {
    const cookie = `set-cookie: ${ownCookie}; Path=/; HttpOnly; SameSite=Strict${isSecure ? '; Secure' : ''}`
    // Not a redirect, because the next request would then still count as coming from the dashboard.
    return { answer: plainResponse('200 OK', '\n', [cookie, 'refresh: 0; url=/']) }
  }
  const cookies = (headers.get('cookie') ?? '').split(';').map((cookie) => cookie.trim())
  const hasCookie = cookies.map(digestOf).includes(digestOf(ownCookie))
  // Cookies ignore ports, so a request that another forward's pod triggers carries this cookie too.
  if (!hasCookie || isCrossSite(headers))
    return refuse('403 Forbidden', 'Open this port through its link in the Skein dashboard.')
  // A service worker would outlive the forward, and see whatever is served on this port later.
  if (headers.has('service-worker')) return refuse('403 Forbidden', 'A forwarded port cannot install a service worker.')
  const length = headers.get('content-length') ?? '0'
  if (headers.has('transfer-encoding') || !/^\d+$/.test(length)) {
    return refuse('411 Length Required', 'A request through this link must have a Content-Length.')
  }
  const others = cookies.filter((cookie) => !cookie.startsWith(cookiePrefix))
  if (others.length > 0) headers.set('cookie', others.join('; '))
  else headers.delete('cookie')
  headers.set('x-forwarded-proto', isSecure ? 'https' : 'http')
  const isWebSocket = headers.get('upgrade')?.toLowerCase() === 'websocket'
  // One request for each connection, so that every request is authorized here.
  if (!isWebSocket) headers.set('connection', 'close')
  return { head: headText(first, headers, []), bodyBytes: isWebSocket ? Number.POSITIVE_INFINITY : Number(length) }
}

/** Whether a browser says that another origin made it send this. */
export function isCrossSite(headers: Headers): boolean {
  const site = headers.get('sec-fetch-site')
  if (site !== null) return site !== 'same-origin' && site !== 'none'
  const origin = headers.get('origin')
  return origin !== null && URL.parse(origin)?.host !== headers.get('host')
}
