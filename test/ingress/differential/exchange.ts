/** A client and pods that neither normalize nor validate anything, so that they show exactly what a proxy does. */
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { otherAddress, type ProxyLab } from '../../../agent/feature/network/ingress/test/proxy-lab.ts'

export interface Probe {
  host: string
  path: string
  method?: string
  headers?: Record<string, string>
  body?: string
  isChunked?: boolean
  /** With a client certificate if it has one. */
  tls?: { cert?: string; key?: string }
  /** Sent before the request, such as a PROXY header. */
  preamble?: string
}

/** `status`, `pod`, `method`, `path`, `request NAME` and `response NAME`. Names are in lower case. */
export type Observation = Record<string, string | undefined>

function fieldsOf(lines: string[], prefix = ''): Observation {
  const fields: Observation = {}
  for (const line of lines) {
    const name = prefix + line.slice(0, line.indexOf(':')).toLowerCase()
    fields[name] = [fields[name], line.slice(line.indexOf(':') + 1).trim()]
      .filter((one) => one !== undefined)
      .join(', ')
  }
  return fields
}

export async function observe(address: string, probe: Probe): Promise<Observation> {
  const { host, path, method = 'GET', body, isChunked, tls, preamble = '' } = probe
  const framing =
    body !== undefined && (isChunked ? { 'Transfer-Encoding': 'chunked' } : { 'Content-Length': body.length })
  const head = Object.entries({ Host: host, Connection: 'close', ...framing, ...probe.headers }).map(
    (pair) => `${pair.join(': ')}\r\n`,
  )
  const socket = tls
    ? connectTls({ host: address, port: 443, servername: host, rejectUnauthorized: false, ...tls })
    : connect(80, address)
  const content = isChunked ? `${body!.length.toString(16)}\r\n${body}\r\n0\r\n\r\n` : (body ?? '')
  socket.write(`${preamble}${method} ${path} HTTP/1.1\r\n${head.join('')}\r\n${content}`)
  let text = ''
  // A refused upload may end in a reset after the response.
  await new Promise((resolve) =>
    socket
      .on('data', (bytes) => (text += bytes))
      .on('error', resolve)
      .on('close', resolve),
  )
  const [first = '', ...lines] = text.split('\r\n\r\n')[0]!.split('\r\n')
  const { 'response x-seen': seen, ...response } = fieldsOf(lines, 'response ')
  return { status: first.split(' ')[1] ?? 'none', ...response, ...(seen && JSON.parse(atob(seen))) }
}

export type Respond = (seen: Observation) => { status?: number | string; headers?: string[] }

/** A client chooses the response with the headers Want-Status and Want-Header. */
const asWanted: Respond = (seen) => ({
  status: seen['request want-status'],
  headers: seen['request want-header']?.split(' | '),
})

/** Starts a pod that reports each request in its response, with a Service of that name. */
export async function reportingService(lab: ProxyLab, pod: string, respond = asWanted) {
  const received = new WeakMap<object, string>()
  const data = (socket: Bun.Socket, bytes: Buffer) => {
    const text = (received.get(socket) ?? '') + bytes.toString('latin1')
    received.set(socket, text)
    const end = text.indexOf('\r\n\r\n')
    const [first = '', ...lines] = text.slice(0, end).split('\r\n')
    const [method, path] = first.split(' ')
    const seen: Observation = { pod, method, path, ...fieldsOf(lines, 'request ') }
    const isWhole = seen['request transfer-encoding']
      ? text.endsWith('\r\n0\r\n\r\n')
      : text.length >= end + 4 + Number(seen['request content-length'] ?? 0)
    if (end < 0 || !isWhole) return
    const { status = 200, headers = [] } = respond(seen)
    const head = [
      `HTTP/1.1 ${status} OK`,
      `X-Seen: ${btoa(JSON.stringify(seen))}`,
      'Content-Length: 0',
      'Connection: close',
      ...headers,
    ]
    socket.end(`${head.join('\r\n')}\r\n\r\n`)
  }
  const server = lab.other.enter(() => Bun.listen({ hostname: otherAddress, port: 0, socket: { data } }))
  const endpoint = `${otherAddress}:${server.port}`
  await lab.service(pod, [endpoint])
  return { endpoint, stop: () => server.stop(true) }
}
