import { isIP } from 'node:net'
import { Duplex } from 'node:stream'
import { connect, type TLSSocket } from 'node:tls'
import { connectTo } from '../../mesh/outbound/connect.ts'
import { hostCas } from '../../mesh/outbound/host-cas.ts'
import { headText } from '../codec/http-head.ts'
import { ByteReader, finalHead, framedBody } from '../codec/http-response.ts'
import type { Destination } from './destination.ts'

/** As much as a request to the API may have: a patch that replaces the largest object fits in. */
const maxAnswerBytes = 3 * 1024 * 1024

export interface WebhookResponse {
  status: number
  text: string
  /** The connection can take another request. */
  isReusable: boolean
}

/** A keep-alive TLS connection to a webhook, used for one request at a time. */
export class KeepAliveConnection {
  readonly #socket: TLSSocket
  readonly #reader: ByteReader
  readonly #writer: WritableStreamDefaultWriter<Uint8Array>
  #idleTimer: ReturnType<typeof setTimeout> | undefined
  /** Something came back since the last request began. */
  hasHeard = false

  private constructor(socket: TLSSocket) {
    this.#socket = socket
    const { readable, writable } = Duplex.toWeb(socket) as unknown as Record<'readable' | 'writable', never>
    this.#reader = new ByteReader(readable)
    this.#writer = (writable as WritableStream<Uint8Array>).getWriter()
  }

  /** Rejects when there is nobody, or one whose certificate is not what it should be. */
  static async open(destination: Destination, late: AbortSignal): Promise<KeepAliveConnection> {
    const { host, port, serverName, authorities: ca = hostCas(), dial } = destination
    const name = isIP(serverName) ? {} : { servername: serverName }
    // As for Go, a certificate is trusted that is in the bundle itself, without those above it.
    const common = { ca, allowPartialTrustChain: true, ALPNProtocols: ['http/1.1'], ...name }
    const refuse = (error: Error): never => {
      throw new Error(late.aborted ? 'context deadline exceeded' : connectionFault(error, destination))
    }
    const stream = await dial?.()
    const socket = stream
      ? connect({ ...common, socket: Duplex.fromWeb(stream as unknown as Parameters<typeof Duplex.fromWeb>[0]) })
      : connect({ ...common, host, socket: await connectTo(host, port, late).catch(refuse) })
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const end = () => reject(new Error('context deadline exceeded'))
    socket.once('secureConnect', resolve)
    socket.on('error', (error) => reject(new Error(connectionFault(error, destination))))
    socket.once('close', () => reject(new Error('EOF')))
    late.addEventListener('abort', end, { once: true })
    if (late.aborted) end()
    try {
      await promise
      return new KeepAliveConnection(socket)
    } catch (error) {
      socket.destroy()
      throw error
    } finally {
      late.removeEventListener('abort', end)
    }
  }

  /** Rejects for what is no HTTP, or longer than anybody needs; the connection is of no use then. */
  async post(authority: string, target: string, body: Buffer): Promise<WebhookResponse> {
    this.hasHeard = false
    const headers = new Headers({ host: authority, accept: 'application/json', 'content-type': 'application/json' })
    const head = headText(`POST ${target} HTTP/1.1`, headers, [`Content-Length: ${body.length}`])
    // A server may answer before it has read everything: the answer counts.
    this.#writer.write(Buffer.concat([Buffer.from(head), body])).catch(() => {})
    const { status, headers: answered } = await finalHead(this.#reader, false)
    this.hasHeard = true
    const { chunks, endsConnection } = framedBody('POST', status, answered, this.#reader)
    const text = chunks ? await wholeText(chunks) : ''
    const isClosing = /\bclose\b/i.test(answered.get('connection') ?? '')
    return { status, text, isReusable: !endsConnection && !isClosing }
  }

  /** Closes by itself when nobody needs it for so long. */
  rest(idleMs: number, forget: () => void): void {
    this.#idleTimer = setTimeout(() => {
      forget()
      this.close()
    }, idleMs)
    this.#idleTimer.unref()
  }

  wake(): void {
    clearTimeout(this.#idleTimer)
  }

  close(): void {
    this.wake()
    this.#socket.destroy()
  }
}

async function wholeText(chunks: AsyncGenerator<Uint8Array>): Promise<string> {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const part of chunks) {
    length += part.length
    if (length > maxAnswerBytes) throw new Error(`the response is longer than ${maxAnswerBytes} bytes`)
    parts.push(part)
  }
  return Buffer.concat(parts).toString()
}

const unknownAuthority = [
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
]

/** As Go says it, which is what people look up. */
function connectionFault(error: Error & { code?: string }, { host, port, serverName }: Destination): string {
  const { code = '', message } = error
  const certificate = 'tls: failed to verify certificate: x509: certificate'
  if (unknownAuthority.includes(code)) return `${certificate} signed by unknown authority`
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return `${certificate} has expired or is not yet valid`
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const names = [...message.matchAll(/(?:DNS|IP Address):([^,\s]+)/g)].map(([, name]) => name)
    return `${certificate} is valid for ${names.join(', ') || 'no name'}, not ${serverName}`
  }
  if (code === 'ECONNREFUSED') return `dial tcp ${host}:${port}: connect: connection refused`
  if (code === 'ENOTFOUND') return `dial tcp: lookup ${host}: no such host`
  return message
}
