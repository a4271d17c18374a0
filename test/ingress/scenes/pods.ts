/** Pods that fail as the path of a request tells them, and record what they got. */
import {
  constants,
  createServer as createHttp2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2'
import { createServer, type Server, type Socket } from 'node:net'

export interface Received {
  /** The method and the path. */
  line: string
  /** The header lines, then the body. */
  head: string[]
  body: string
  isWhole: boolean
  isOnReusedConnection: boolean
  /** The proxy has closed the connection or the stream. */
  isAbandoned: boolean
}

const ok = 'HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'
const chunked = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n'

const behaviours: Record<string, (socket: Socket) => unknown> = {
  ok: (socket) => socket.write(ok),
  'ok-and-close': (socket) => socket.end(ok),
  error: (socket) => socket.write('HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n'),
  close: (socket) => socket.end(),
  reset: (socket) => socket.resetAndDestroy(),
  'half-head': (socket) => socket.end('HTTP/1.1 200 OK\r\nContent-Le'),
  'bad-head': (socket) => socket.write('HTTP/1.1 200 OK\r\nBad Name: 1\r\nContent-Length: 0\r\n\r\n'),
  'half-body': (socket) => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhello'),
  'half-chunks': (socket) => socket.end(chunked),
  'bad-chunk': (socket) => socket.write(`${chunked}nonsense\r\n`),
  silent: () => {},
  stream: (socket) => socket.write(chunked),
  upgrade: (socket) =>
    socket.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n'),
}

/** A path that ends in `-once` fails only the first time that any pod of the scene gets it. */
function behaviourOf({ line }: Received, log: Received[]): string {
  const isRepeated = log.filter((one) => one.line === line).length > 1
  return line.endsWith('-once') && isRepeated ? 'ok' : line.replace(/^\S+ \/|-once$/g, '')
}

export function http1Pod(log: Received[]): Server {
  return createServer((socket) => {
    let text = ''
    let request: Received | undefined
    const abandon = () => request && Object.assign(request, { isAbandoned: true })
    socket.on('error', abandon).on('end', abandon)
    socket.on('data', (bytes) => {
      text += bytes.toString('latin1')
      const end = text.indexOf('\r\n\r\n')
      if (end < 0) return
      if (!request || request.isWhole) {
        const [first, ...head] = text.slice(0, end).split('\r\n')
        const [line, isOnReusedConnection] = [first!.replace(/ HTTP.*/, ''), request !== undefined]
        request = { line, head, body: '', isWhole: false, isOnReusedConnection, isAbandoned: false }
        log.push(request)
        if (head.some((one) => /^expect:/i.test(one))) socket.write('HTTP/1.1 100 Continue\r\n\r\n')
      }
      const head = request.head.join('\n')
      request.body = text.slice(end + 4)
      request.isWhole = /^transfer-encoding:/im.test(head)
        ? /(^|\n)0\r\n(.+\r\n)*\r\n$/.test(request.body)
        : request.body.length >= Number(/^content-length: (\d+)/im.exec(head)?.[1] ?? 0)
      if (!request.isWhole) return
      text = ''
      behaviours[behaviourOf(request, log)]!(socket)
    })
  })
}

/** Speaks HTTP/2 without TLS, as a gRPC server does. */
export function http2Pod(log: Received[]): Server {
  const used = new WeakSet<object>()
  const sockets: Socket[] = []
  const server = createHttp2Server().on('connection', (socket) => sockets.push(socket))
  return server.on('stream', (stream: ServerHttp2Stream, head: IncomingHttpHeaders) => {
    const [line, isOnReusedConnection] = [`${head[':method']} ${head[':path']}`, used.has(stream.session!)]
    const request = { line, head: [], body: '', isWhole: true, isOnReusedConnection, isAbandoned: false }
    used.add(stream.session!)
    log.push(request)
    // An error is followed by `close`.
    stream.on('error', () => {}).on('close', () => Object.assign(request, { isAbandoned: true }))
    stream.resume().on('end', () => {
      const behaviour = behaviourOf(request, log)
      if (behaviour === 'ok') stream.respond({ ':status': 200 }, { endStream: true })
      if (behaviour === 'close') for (const socket of sockets) socket.destroy()
      if (behaviour === 'reset') stream.close(constants.NGHTTP2_INTERNAL_ERROR)
      if (behaviour === 'refuse') stream.close(constants.NGHTTP2_REFUSED_STREAM)
    })
  })
}
