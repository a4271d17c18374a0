/** Connections that do not carry HTTP requests: links, SFTP, mail and DNS. */
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { dial, secure } from './dial.ts'
import { proxyRefusal, unreachable } from './failure.ts'
import { hostCas } from './host-cas.ts'
import { readHead } from './http-head.ts'
import { hostOf, hostProxy, loginOf, portOf, usableProxy } from './proxy.ts'

/** Longer than the repetition of a lost SYN. */
const directHeadStartMs = 2000

/**
 * Tries a direct connection, and after a head start also the host's proxy. A proxy that was set for the web therefore breaks
 * nothing that works without it. The head start applies after a quick failure too, so that a peer's other addresses and
 * transports come first. If both fail, the error is the direct attempt's, with both messages.
 *
 * @param authority `host:port`
 * @param isConclusive selects the proxied attempt's error instead, such as a refusal by the server itself
 */
export async function directOrProxied<T extends { destroy(): unknown }>(
  authority: string,
  open: (signal: AbortSignal, proxy?: URL) => Promise<T>,
  given: AbortSignal = new AbortController().signal,
  isConclusive: (error: Error) => boolean = () => false,
): Promise<T> {
  const proxy = ['https', 'http']
    .map((scheme) => URL.parse(`${scheme}://${authority}`))
    .map((url) => url && hostProxy(url))
    .find(Boolean)
  if (!proxy) return open(given)
  const decided = new AbortController()
  const signal = AbortSignal.any([given, decided.signal])
  const attempts = [
    open(signal),
    sleep(directHeadStartMs, undefined, { signal }).then(() => open(signal, usableProxy(proxy))),
  ]
  const winner = await Promise.any(attempts).catch(({ errors: [direct, proxied] }: AggregateError) => {
    // An abort's reason belongs to the caller.
    if (direct === given.reason) throw direct
    throw Object.assign(isConclusive(proxied) ? proxied : direct, { message: `${direct.message}; ${proxied.message}` })
  })
  decided.abort()
  void Promise.allSettled(attempts.map(async (attempt) => (await attempt) === winner || (await attempt).destroy()))
  return winner
}

/** Opens a TCP connection. `deadline` applies only until it is open. Throws OutboundError. */
export function connectTo(host: string, port: number, deadline: AbortSignal): Promise<Socket> {
  const authority = `${host.includes(':') ? `[${host}]` : host}:${port}`
  const open = (signal: AbortSignal, proxy?: URL): Promise<Socket> =>
    (proxy ? tunnel(proxy, authority, signal) : dial(host, port, signal)).catch((error) => {
      throw unreachable(authority, signal.aborted ? signal.reason : error, proxy)
    })
  return directOrProxied(authority, open, deadline)
}

/** Opens a TCP connection through an HTTP proxy. */
export async function tunnel(proxy: URL, authority: string, signal: AbortSignal): Promise<Socket> {
  let socket = await dial(hostOf(proxy), portOf(proxy), signal)
  try {
    if (proxy.protocol === 'https:') socket = await secure(socket, hostOf(proxy), signal)
    const login = proxy.username && `${loginOf(proxy)}\r\n`
    socket.write(`CONNECT ${authority} HTTP/1.1\r\nHost: ${authority}\r\n${login}\r\n`)
    const status = Number((await readHead(socket, signal))[0]!.split(' ')[1])
    if (status >= 200 && status < 300) return socket
    throw proxyRefusal(authority, status)
  } catch (error) {
    socket.destroy()
    throw error
  }
}

/** Verifies the proxy's certificate but not the server's, so the caller must authenticate the server. */
export function openWebSocket(url: string, proxy?: URL): WebSocket {
  const tls = proxy?.protocol === 'https:' ? { ca: hostCas() } : undefined
  const options = { tls: { rejectUnauthorized: false }, proxy: proxy && { url: proxy, tls } }
  return new WebSocket(url, options as object as string[])
}
