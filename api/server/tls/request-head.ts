import http from 'node:http'
import { parseHead } from '../../codec/http-head.ts'
import { isPodStream, parseRequest, type RequestInfo } from '../request/request-info.ts'

/** The headers of an HTTP/1.1 request that upgrades to SPDY or to a protocol that is proxied to a pod. */
export interface RequestHead {
  info: RequestInfo
  headers: Headers
  /** Bytes of the head with its empty line. */
  length: number
}

/** The limit for a request's line and headers. A larger head is left to the HTTP server, which refuses it. */
export const maxHeadBytes = 64 * 1024

/** The longest bearer token that fits, even as a WebSocket subprotocol, where base64 makes it a third longer. */
export const maxTokenBytes = 48_000

/** Bun's default of 16 KiB is too small for tokens with many groups. Bun 1.5.0 has one limit for all servers of a process. */
export function raiseHeaderLimit(): void {
  Object.assign(http, { maxHeaderSize: maxHeadBytes })
}

/**
 * Parses the first bytes of a connection. Returns undefined unless they are an upgrade request, and 'incomplete' if
 * more bytes are needed. `isOfOthers` identifies requests for aggregated API servers.
 */
export function parseUpgradeHead(
  bytes: Buffer,
  isOfOthers: (info: RequestInfo) => boolean = () => false,
): RequestHead | 'incomplete' | undefined {
  const end = bytes.indexOf('\r\n\r\n')
  if (end < 0) return bytes.length < maxHeadBytes ? 'incomplete' : undefined
  if (end > maxHeadBytes) return undefined
  const text = bytes.toString('latin1', 0, end)
  if (!/\r\nupgrade:/i.test(text)) return undefined
  const head = parseHead(text)
  const match = head && /^([A-Z]+) (\/[\x21-\x7e\x80-\xff]*) HTTP\/1\.1$/.exec(head.first)
  if (!match) return undefined
  const { headers } = head
  const info = parseRequest(match[1]!, match[2]!)
  return isLeaving(info, headers, isOfOthers) ? { info, headers, length: end + 4 } : undefined
}

/** A request with a body is answered as if it had not asked for more than HTTP. WebSockets are the HTTP server's. */
function isLeaving(info: RequestInfo, headers: Headers, isOfOthers: (info: RequestInfo) => boolean): boolean {
  const hasBody = headers.has('transfer-encoding') || (headers.get('content-length') ?? '0') !== '0'
  if (hasBody || !/\bupgrade\b/i.test(headers.get('connection') ?? '')) return false
  if (info.proxy) return info.resource !== 'nodes'
  if (isOfOthers(info)) return true
  return isPodStream(info) && headers.get('upgrade')?.toLowerCase() === 'spdy/3.1'
}
