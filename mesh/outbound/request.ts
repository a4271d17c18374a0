import { within } from '../clock/deadline.ts'
import { OutboundError, proxyRefusal, unreachable } from './failure.ts'
import { hostCas } from './host-cas.ts'
import { hostProxy, usableProxy } from './proxy.ts'

export interface OutboundRequest extends Omit<BunFetchRequestInit, 'redirect' | 'proxy'> {
  /** For the whole exchange. With `isDownload`, for each wait for data. */
  timeoutMs: number
  isDownload?: boolean
  /** Reading a longer body fails. It counts decompressed bytes. */
  maxBytes: number
  /** Only for requests without a body or credentials. By default, a redirect is returned as the response. */
  maxRedirects?: number
  /** Never uses the proxy. */
  isDirect?: boolean
}

/** Dispose of it to close the connection if the body is not read to its end. */
export interface OutboundResponse extends Disposable, Pick<Response, 'ok' | 'status' | 'headers' | 'url'> {
  body: AsyncIterable<Uint8Array>
}

/** An HTTP request with the host's proxy, and with the host's CAs unless `tls.ca` is set. Throws OutboundError. */
export async function request(address: string | URL, options: OutboundRequest): Promise<OutboundResponse> {
  const { timeoutMs, isDownload, maxBytes, maxRedirects = 0, isDirect, ...init } = options
  const url = new URL(address)
  const proxy = isDirect ? undefined : usableProxy(hostProxy(url))
  const ended = new AbortController()
  const deadline = AbortSignal.any([init.signal ?? [], isDownload ? [] : AbortSignal.timeout(timeoutMs)].flat())
  const step = <T>(work: Promise<T>): Promise<T> =>
    within(timeoutMs, work, () => new DOMException('', 'TimeoutError')).catch((error) => {
      ended.abort()
      throw unreachable(url.host, error, proxy)
    })
  const tls = url.protocol === 'https:' ? { ...init.tls, ca: init.tls?.ca || hostCas() } : undefined
  const signal = AbortSignal.any([deadline, ended.signal])
  // Bun's own timeout would end a slow upload after five minutes.
  const policy = { tls, signal, proxy: proxy ?? false, redirect: 'manual', timeout: false } as const
  const { ok, status, headers, body } = await step(fetch(url, { ...init, ...policy }))
  if (proxy && status === 407) {
    ended.abort()
    throw proxyRefusal(url.host, status)
  }
  const location = maxRedirects > 0 && status >= 300 && status < 400 && headers.get('location')
  if (location) {
    ended.abort()
    const next = URL.parse(location, url.href)
    if (next?.protocol !== 'https:' && next?.protocol !== url.protocol)
      throw new OutboundError(`${url.host} redirects to an insecure address: expected an https:// URL`, 'redirect')
    return request(next, { ...options, signal: deadline, maxRedirects: maxRedirects - 1 })
  }
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let sizeBytes = 0, reader = body?.getReader(); reader;) {
      const { done, value } = await step(reader.read())
      if (done) return
      sizeBytes += value.length
      if (sizeBytes > maxBytes) {
        ended.abort()
        throw new OutboundError(`the response of ${url.host} is larger than ${maxBytes} bytes`, 'too-large')
      }
      yield value
    }
  }
  return { ok, status, headers, url: url.href, body: chunks(), [Symbol.dispose]: () => ended.abort() }
}
