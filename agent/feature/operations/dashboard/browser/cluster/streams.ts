/** This tab's one WebSocket, and the streams in it. */
import {
  type BrowserMessage,
  type NodeMessage,
  type StreamRequest,
  sessionEnded,
  streamsProtocol,
} from '../../model/protocol.ts'
import { Live } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { forgetIfOver, RequestError, requestNode, sessionSecret } from './request.ts'

/** Why the data may be stale. Empty while the node is connected. */
export const disconnection = new Live('')
/** Cluster time, updated every second. The browser's own clock may be wrong. */
export const clusterNowMs = new Live(Date.now())

export interface StreamCalls {
  opened?(id: number): void
  data(bytes: Uint8Array): void
  taken?(): void
}

/** The node sends a heartbeat every second. */
const silentMs = 2500
const lostMs = 20_000
const retryMs = 1000

const streams = new Map<number, StreamCalls & { request: StreamRequest; end(refusal?: RequestError): void }>()
let socket: WebSocket | undefined
let lastId = 0

export function send(message: BrowserMessage): void {
  if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message))
}

/** Connects, and again whenever the connection is lost. */
export function connect(): void {
  if (sessionSecret.value === '') return
  const own = new WebSocket(`${location.origin.replace('http', 'ws')}/streams`, [streamsProtocol, sessionSecret.value])
  socket = own
  own.binaryType = 'arraybuffer'
  let timer = setTimeout(() => lose(), lostMs)
  const lose = (reason = '') => {
    clearTimeout(timer)
    own.onclose = null
    own.onmessage = null
    own.close()
    disconnection.set(reason || texts.shell.disconnected)
    for (const stream of streams.values()) stream.end(new RequestError(0, texts.shell.unreachable))
    // A browser does not reveal why a WebSocket was refused, so the session is checked separately.
    setTimeout(() => requestNode('/session').catch(forgetIfOver).then(connect), retryMs)
  }
  own.onopen = () => {
    for (const [id, { request }] of streams) send({ id, ...request })
  }
  own.onclose = ({ code, reason }) => (code === sessionEnded ? sessionSecret.set('') : lose(reason))
  own.onmessage = ({ data }) => {
    disconnection.set('')
    clearTimeout(timer)
    timer = setTimeout(() => {
      disconnection.set(texts.shell.disconnected)
      timer = setTimeout(() => lose(), lostMs)
    }, silentMs)
    if (typeof data === 'string') receive(JSON.parse(data))
    else streams.get(new DataView(data).getUint32(0))?.data(new Uint8Array(data, 4))
  }
}

function receive(message: NodeMessage): void {
  if (message.kind === 'beat') {
    clusterNowMs.set(message.nowMs)
    return
  }
  const stream = streams.get(message.id)
  if (message.kind === 'ended')
    stream?.end(message.refusal && new RequestError(message.refusal.code, message.refusal.message))
  else stream?.[message.kind]?.(message.id)
}

/** Resolves when the stream ends or the signal is aborted. Rejects with RequestError. */
export function follow(request: StreamRequest, signal: AbortSignal, calls: StreamCalls): Promise<void> {
  if (signal.aborted) return Promise.resolve()
  const id = ++lastId
  return new Promise((resolve, reject) => {
    const end = (refusal?: RequestError) => {
      streams.delete(id)
      signal.removeEventListener('abort', leave)
      if (refusal) reject(refusal)
      else resolve()
    }
    const leave = () => {
      send({ id, kind: 'close' })
      end()
    }
    signal.addEventListener('abort', leave)
    streams.set(id, { ...calls, request, end })
    send({ id, ...request })
  })
}

export function followLines(request: StreamRequest, signal: AbortSignal, take: (line: string) => void): Promise<void> {
  const decoder = new TextDecoder()
  let unfinished = ''
  return follow(request, signal, {
    data(bytes) {
      const lines = (unfinished + decoder.decode(bytes, { stream: true })).split('\n')
      unfinished = lines.pop()!
      for (const line of lines) if (line.trim() !== '') take(line)
    },
  })
}
