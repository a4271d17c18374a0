import type { IncomingMessage } from 'node:http'
import { request as requestHttps } from 'node:https'
import type { Container, HTTPGetAction } from '../../../api/schema/generated/types/core-v1.ts'
import { maxResponseBytes, type OpenResponse, plainRequest } from './plain-request.ts'

const maxRedirects = 10
/** As much as the kubelet reads before it closes the connection. */
const maxBodyBytes = 10 << 10
const maxReportedLength = 1024

/** Port of a container by number or by its name. */
export function portNumber(container: Container, port: number | string | undefined): number {
  if (typeof port === 'number') return port
  const named = container.ports?.find(({ name }) => name === port)?.containerPort
  const number = named ?? Number(port)
  if (!Number.isInteger(number) || number < 1 || number > 65535) throw new Error(`couldn't find port: ${port}`)
  return number
}

export interface HttpGetOptions {
  /** Where it names no host. */
  podIP: string
  /** As the server sees it in the User-Agent. */
  purpose: 'probe' | 'lifecycle'
  timeoutMs: number
}

/** The final response, after redirects. */
export interface HttpGetResponse {
  status: number
  /** It sends elsewhere than to the host that was asked, where nobody goes. */
  isRedirect: boolean
  /** The beginning of what such an answer says, when it is the pod's own: another host's words are not for its events. */
  body?: string
  /** Why the body could not be read to its end or to the limit. */
  bodyError?: string
}

/** A failed request, with the message of Go's HTTP client. */
export class HttpGetError extends Error {
  override readonly name = 'HttpGetError'
  /** @param isPlain the server speaks HTTP where HTTPS was asked for */
  constructor(
    message: string,
    readonly isPlain: boolean,
  ) {
    super(message)
  }
}

/**
 * Does an httpGet of a probe or hook. Straight to the server, whatever HTTP_PROXY says. Redirects
 * are followed while they stay on the host that was asked first. Upstream: pkg/probe/http.
 */
export async function httpGet(
  action: HTTPGetAction,
  container: Container,
  asking: HttpGetOptions,
): Promise<HttpGetResponse> {
  const first = urlOf(action, container, asking.podIP)
  const signal = AbortSignal.timeout(Math.max(1, asking.timeoutMs))
  let headers = headersOf(action, asking.purpose)
  let url = first
  for (let count = 0; ; count++) {
    const answer = await answerOf(url, headers, signal)
    const { status } = answer
    const location = [301, 302, 303, 307, 308].includes(status) ? answer.location : undefined
    const next = location ? URL.parse(location, url.href) : undefined
    const isAway = next && (next.hostname !== first.hostname || !/^https?:$/.test(next.protocol))
    // Closing earlier would interrupt the server's handler, which may be a hook that is still at work.
    const { text, bodyError } = await readBody(answer, signal)
    if (!location) return { status, isRedirect: false, bodyError }
    if (!next) throw failure(url, 'failed to parse Location header')
    const body = action.host ? undefined : text?.slice(0, maxReportedLength)
    if (isAway) return { status, isRedirect: true, body, bodyError }
    if (count >= maxRedirects - 1) throw failure(first, `stopped after ${maxRedirects} redirects`)
    // The name that a pod was asked for stays with it where the way does not name a host.
    if (/^(?:[a-z][-+.\w]*:)?\/\//i.test(location)) headers = headers.filter(([name]) => name.toLowerCase() !== 'host')
    url = next
  }
}

function urlOf({ host, port, path = '/', scheme = 'HTTP' }: HTTPGetAction, container: Container, podIP: string): URL {
  const name = host || podIP
  if (!name) throw new Error('the pod has no address')
  const place = `${name.includes(':') ? `[${name}]` : name}:${portNumber(container, port)}`
  return new URL(`${scheme.toLowerCase()}://${place}${path.startsWith('/') ? '' : '/'}${path}`)
}

function headersOf({ httpHeaders = [] }: HTTPGetAction, purpose: HttpGetOptions['purpose']): [string, string][] {
  const given = httpHeaders.map(({ name, value }): [string, string] => [name, value])
  const isHost = (name: string): boolean => name.toLowerCase() === 'host'
  const has = (wanted: string) => given.some(([name]) => name.toLowerCase() === wanted)
  return [
    ...(has('user-agent') ? [] : [['User-Agent', `kube-${purpose}/1.37`] as [string, string]]),
    ...(has('accept') ? [] : [['Accept', '*/*'] as [string, string]]),
    // Asked for empty, it is left out.
    ...given.filter(([name, value]) => !isHost(name) && (name.toLowerCase() !== 'accept' || value !== '')),
    // As in Go, the first counts, and an empty one stands for the address.
    ...given.filter(([name]) => isHost(name)).filter(([, value], at) => at === 0 && value !== ''),
  ]
}

async function readBody(answer: OpenResponse, signal: AbortSignal): Promise<{ text?: string; bodyError?: string }> {
  try {
    return { text: await answer.beginning(maxBodyBytes) }
  } catch {
    return { bodyError: signal.aborted ? 'context deadline exceeded' : 'unexpected EOF' }
  } finally {
    answer.close()
  }
}

async function beginningOf(answer: IncomingMessage, length: number, signal: AbortSignal): Promise<string> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of answer) {
    chunks.push(chunk)
    size += chunk.length
    if (size >= length) break
  }
  // The timeout closes the connection, which looks like the end of a body that has no declared length.
  signal.throwIfAborted()
  return Buffer.concat(chunks).toString('utf8', 0, length)
}

function answerOf(url: URL, headers: readonly [string, string][], signal: AbortSignal): Promise<OpenResponse> {
  if (url.protocol === 'http:')
    return plainRequest(url, headers, signal).catch(({ message }: Error) => Promise.reject(failure(url, message)))
  const byName = new Map<string, string[]>()
  for (const [name, value] of headers) byName.set(name, [...(byName.get(name) ?? []), value])
  const one = ([name, values]: [string, string[]]) => [name, values.length === 1 ? values[0]! : values] as const
  const options = {
    headers: Object.fromEntries([...byName].map(one)),
    signal,
    agent: false as const,
    rejectUnauthorized: false,
    maxHeaderSize: maxResponseBytes,
    // As Go's, it takes what small servers write: lines that end by \n alone.
    insecureHTTPParser: true,
  }
  return new Promise((resolve, reject) => {
    const request = requestHttps(url, options, (answer) => {
      answer.on('error', () => {})
      resolve({
        status: answer.statusCode ?? 0,
        location: answer.headers.location,
        beginning: (length) => beginningOf(answer, length, signal),
        close: () => answer.destroy(),
      })
    })
    request.on('error', (error: NodeJS.ErrnoException) => {
      const isPlain = error.code === 'ERR_SSL_WRONG_VERSION_NUMBER'
      const plain = 'http: server gave HTTP response to HTTPS client'
      const reason = signal.aborted ? 'context deadline exceeded' : isPlain ? plain : error.message
      reject(failure(url, reason, isPlain))
    })
    request.end()
  })
}

const failure = (url: URL, reason: string, isPlain = false) => new HttpGetError(`Get "${url}": ${reason}`, isPlain)
