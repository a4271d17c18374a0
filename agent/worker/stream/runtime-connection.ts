import { connect } from 'node:net'
import { SpdyConnection } from '../../../api/server/stream/spdy/connection.ts'
import { controlFrame, controlType } from '../../../api/server/stream/spdy/frame.ts'
import { SocketTransport } from '../../../api/server/stream/spdy/socket-transport.ts'

const openTimeoutMs = 15_000
const maxHeadBytes = 16 * 1024

/**
 * Connects to the runtime's streaming server (remotecommand over SPDY, v4.channel.k8s.io). Unlike its WebSocket
 * protocol, SPDY can close single streams and has backpressure.
 */
export async function connectToRuntime(url: string): Promise<SpdyConnection> {
  const { hostname, port, host, pathname, search } = new URL(url)
  const socket = connect({ host: hostname, port: Number(port) })
  const opened = Promise.withResolvers<void>()
  const timer = setTimeout(() => socket.destroy(), openTimeoutMs)
  const transport = new SocketTransport({
    // What the kernel does not take waits in the socket: `drain` tells when it is gone.
    write(bytes) {
      if (socket.writableNeedDrain) return 0
      socket.write(bytes)
      return bytes.length
    },
    // Without GOAWAY, containerd keeps its socket until the container has written to each attached output.
    end: () => socket.writable && socket.end(controlFrame(controlType.goAway, 0, Buffer.alloc(8))),
  })
  const connection = new SpdyConnection(transport, (stream) => stream.reset(), true)
  let head: Buffer | undefined = Buffer.alloc(0)
  const receive = (bytes: Buffer) => {
    const taken = connection.receive(bytes)
    if (!taken) return
    socket.pause()
    void taken.finally(() => socket.resume())
  }
  socket.on('connect', () => {
    const lines = [`POST ${pathname}${search} HTTP/1.1`, `Host: ${host}`, 'Connection: Upgrade', 'Upgrade: SPDY/3.1']
    socket.write(`${[...lines, 'X-Stream-Protocol-Version: v4.channel.k8s.io'].join('\r\n')}\r\n\r\n`)
  })
  socket.on('data', (bytes: Buffer) => {
    if (head === undefined) return receive(bytes)
    head = Buffer.concat([head, bytes])
    const end = head.indexOf('\r\n\r\n')
    if (end < 0 && head.length < maxHeadBytes) return
    const [status = ''] = head.toString('latin1').split('\r\n')
    if (!status.startsWith('HTTP/1.1 101 ')) {
      opened.reject(new Error(`the container runtime refused the stream: ${status}`))
      socket.destroy()
      return
    }
    const rest = head.subarray(end + 4)
    head = undefined
    opened.resolve()
    if (rest.length > 0) receive(rest)
  })
  socket.on('drain', () => transport.drain())
  socket.on('error', (error) => opened.reject(error))
  socket.on('close', () => {
    opened.reject(new Error('the container runtime closed the stream'))
    connection.close()
  })
  try {
    await opened.promise
  } finally {
    clearTimeout(timer)
  }
  return connection
}
