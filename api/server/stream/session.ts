import type { ServerWebSocket, WebSocketHandler } from 'bun'

/** What a WebSocket is for. Its methods are called in order; `close` once. */
export interface StreamSession {
  open(socket: ServerWebSocket<StreamSocket>): void
  message(socket: ServerWebSocket<StreamSocket>, data: Buffer): void
  drain(socket: ServerWebSocket<StreamSocket>): void
  /** `isOrderly`: the WebSocket was closed by its rules, and did not just break. */
  close(isOrderly: boolean): void
}

export interface StreamSocket {
  session: StreamSession
  leave(): void
  /** Calls `end` when the user is revoked, until `leave`. */
  whenRevoked(end: () => void): void
  /** Called for each ping of the client, and for each pong with its payload. */
  onHeartbeat?(pong?: Buffer): void
}

/** What a WebSocket that was not closed ends with. RFC 6455, section 7.1.5. */
const brokenOff = 1006

export const streamSocketHandler: WebSocketHandler<StreamSocket> = {
  // Clients that wait for a quiet process are no less alive.
  idleTimeout: 0,
  sendPings: true,
  perMessageDeflate: false,
  // Upstream: DefaultMaxPayloadBytes of golang.org/x/net/websocket, and the byte for the channel.
  maxPayloadLength: 32 * 1024 * 1024 + 1,
  backpressureLimit: 16 * 1024 * 1024,
  open(socket) {
    socket.data.session.open(socket)
    socket.data.whenRevoked(() => socket.terminate())
  },
  message: (socket, message) => {
    socket.data.session.message(socket, typeof message === 'string' ? Buffer.from(message) : message)
  },
  ping: (socket) => socket.data.onHeartbeat?.(),
  pong: (socket, payload) => socket.data.onHeartbeat?.(payload),
  drain: (socket) => socket.data.session.drain(socket),
  close(socket, code) {
    socket.data.session.close(code !== brokenOff)
    socket.data.leave()
  },
}
