/** Clients that send exactly what they are given over one connection, and never repeat a request. */
import { once } from 'node:events'
import { connect as connectHttp2, constants } from 'node:http2'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'

export interface Request {
  /** The method and the path. */
  line: string
  host?: string
  /** Whole lines, such as `Name: value`. */
  headers?: string[]
  body?: string
  /** Sends the body without adding a Content-Length. */
  isRaw?: boolean
}

export interface Exchange {
  /** Resolves when the response's head has arrived. */
  begun: Promise<unknown>
  /** The status, `STATUS cut off`, `no response`, or `refused`, by which HTTP/2 invites the client to repeat the request. */
  result: Promise<string>
}

export interface Client {
  send(request: Request): Exchange
  /** `cancel` ends only the last stream of an HTTP/2 connection. */
  leave(how?: 'close' | 'reset' | 'half-close' | 'cancel'): void
}

export type Protocol = 'HTTP/1.1' | 'HTTP/1.1 with TLS' | 'HTTP/2'

const tlsOptions = (host: string, servername: string) => ({ host, port: 443, servername, rejectUnauthorized: false })

export async function openClient(protocol: Protocol, address: string, host: string): Promise<Client> {
  return protocol === 'HTTP/2' ? http2Client(address, host) : http1Client(address, host, protocol !== 'HTTP/1.1')
}

/** The first final response in the text, once its head is there. */
function responseIn(text: string, isHead: boolean): { status: string; isWhole: boolean } | undefined {
  const [, head, status, body] =
    /^(?:HTTP\/1\.1 10[023].*?\r\n\r\n)*(HTTP\/1\.\d (?!10[023])(\d+).*?\r\n)\r\n(.*)$/s.exec(text) ?? []
  if (!head) return undefined
  const length = /^content-length: (\d+)/im.exec(head)?.[1]
  const hasBody = length ? body!.length >= Number(length) : /(^|\r\n)0\r\n\r\n$/.test(body!)
  return { status: status!, isWhole: isHead || status === '101' || hasBody }
}

async function http1Client(address: string, ownHost: string, isTls: boolean): Promise<Client> {
  const socket = isTls ? connectTls(tlsOptions(address, ownHost)) : connect(80, address)
  await once(socket, isTls ? 'secureConnect' : 'connect')
  // An error is followed by `close`.
  const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve))
  return {
    send({ line, host = ownHost, headers = [], body, isRaw }) {
      const [begun, result] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()]
      let text = ''
      const response = () => responseIn(text, line.startsWith('HEAD'))
      socket.removeAllListeners('data').on('data', (bytes) => {
        text += bytes
        if (response()) begun.resolve()
        if (response()?.isWhole) result.resolve(response()!.status)
      })
      void closed.then(() => result.resolve(response() ? `${response()!.status} cut off` : 'no response'))
      const length = body === undefined || isRaw ? [] : [`Content-Length: ${body.length}`]
      socket.write([`${line} HTTP/1.1`, `Host: ${host}`, ...length, ...headers, '', body ?? ''].join('\r\n'))
      return { begun: begun.promise, result: result.promise }
    },
    leave(how) {
      if (how === 'reset') socket.resetAndDestroy()
      else if (how === 'half-close') socket.end()
      else socket.destroy()
    },
  }
}

async function http2Client(address: string, ownHost: string): Promise<Client> {
  const socket = connectTls({ ...tlsOptions(address, ownHost), ALPNProtocols: ['h2'] })
  await once(socket, 'secureConnect')
  // The streams report a failure of their session.
  const session = connectHttp2(`https://${ownHost}`, { createConnection: () => socket }).on('error', () => {})
  let cancel = () => {}
  return {
    send({ line, host = ownHost, headers = [], body }) {
      const [method, path] = line.split(' ')
      const fields = Object.fromEntries(headers.map((header) => header.split(': ')))
      const stream = session.request(
        { ':method': method, ':path': path, ':authority': host, ...fields },
        { endStream: body === undefined },
      )
      if (body !== undefined) stream.end(body)
      cancel = () => stream.close(constants.NGHTTP2_CANCEL)
      let status: number | undefined
      stream.on('response', (head) => (status = head[':status']))
      const begun = new Promise((resolve) => stream.on('response', resolve))
      const result = new Promise<string>((resolve) =>
        stream
          .on('error', () => {})
          .on('close', () => {
            if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM) resolve('refused')
            else resolve(status ? `${status}${stream.rstCode ? ' cut off' : ''}` : 'no response')
          })
          .resume(),
      )
      return { begun, result }
    },
    // Closes the connection without a word about its streams, as a killed browser does.
    leave: (how) => (how === 'cancel' ? cancel() : void socket.destroy()),
  }
}
