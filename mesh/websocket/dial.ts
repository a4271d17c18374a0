import NoiseSecretStream, { type NoiseKeyPair } from '@hyperswarm/secret-stream'
import { within } from '../clock/deadline.ts'
import { directOrProxied, openWebSocket } from '../outbound/connect.ts'
import { WebSocketStream } from './websocket-stream.ts'

/** More than this in the client's socket and writing waits; less than the low mark and it goes on. */
const highWaterBytes = 1024 * 1024
const lowWaterBytes = 256 * 1024
const drainPollMs = 2

/** A WebSocket was opened and closed again by the other end, which is not the one asked for. */
export class HandshakeClosed extends Error {
  override readonly name = 'HandshakeClosed'
}

/**
 * Opens a link to a peer that listens: `ws://` or `wss://` URL (its TLS is not what protects: the Noise handshake inside
 * proves the peer's key). Resolves after the handshake; rejects when the peer is not the one asked for (HandshakeClosed),
 * late, or `signal` aborts.
 */
export async function dialWebSocket(
  url: string,
  keyPair: NoiseKeyPair,
  remotePublicKey: Buffer,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<NoiseSecretStream> {
  const { hostname, port, protocol } = new URL(url)
  const open = (given: AbortSignal, proxy?: URL) => {
    const name = proxy ? `${url} through the proxy` : url
    return handshake(
      name,
      connect(name, openWebSocket(url, proxy), proxy !== undefined),
      { keyPair, remotePublicKey },
      timeoutMs,
      given,
    )
  }
  return directOrProxied(
    `${hostname}:${port || (protocol === 'wss:' ? 443 : 80)}`,
    open,
    signal,
    (error) => error instanceof HandshakeClosed,
  )
}

/** Whether a stream of `dialWebSocket` passes through the host's HTTP proxy. */
export const isProxied = ({ rawStream }: NoiseSecretStream): boolean =>
  rawStream instanceof OpeningStream && rawStream.isProxied

async function handshake(
  url: string,
  raw: OpeningStream,
  keys: { keyPair: NoiseKeyPair; remotePublicKey: Buffer },
  timeoutMs: number,
  signal: AbortSignal,
): Promise<NoiseSecretStream> {
  const noise = new NoiseSecretStream(true, raw, { pattern: 'IK', ...keys })
  let failure: Error | undefined
  const onError = (error: Error) => {
    failure = error
  }
  // It stays, because the stream can fail before the caller has it.
  noise.on('error', onError)
  const abort = () => noise.destroy(new Error(`dialling ${url} was cancelled`))
  signal.addEventListener('abort', abort)
  try {
    const opened = await within(timeoutMs, noise.opened, () => new Error(`${url} did not answer in ${timeoutMs} ms`))
    if (opened) return noise
    signal.throwIfAborted()
    if (raw.isOpen) throw new HandshakeClosed(`${url} closed the connection during the handshake`)
    throw failure ?? new Error(`${url} cannot be reached`)
  } catch (error) {
    noise.destroy()
    throw error
  } finally {
    signal.removeEventListener('abort', abort)
  }
}

function connect(url: string, socket: WebSocket, isProxied: boolean): OpeningStream {
  socket.binaryType = 'nodebuffer'
  let poll: ReturnType<typeof setInterval> | undefined
  const opened = Promise.withResolvers<void>()
  const stream = new OpeningStream(opened, {
    send(message) {
      socket.send(message)
      if (socket.bufferedAmount < highWaterBytes) return true
      // Bun's client WebSocket has no drain event.
      poll ??= setInterval(() => {
        if (socket.bufferedAmount > lowWaterBytes) return
        clearInterval(poll)
        poll = undefined
        stream.drained()
      }, drainPollMs)
      return false
    },
    close() {
      clearInterval(poll)
      socket.close(1000)
    },
  })
  stream.isProxied = isProxied
  // Only this event has the proxy's response.
  if (isProxied)
    socket.onerror = (event) => opened.reject(new Error(`${url} cannot be reached (${(event as ErrorEvent).message})`))
  socket.onopen = () => {
    stream.isOpen = true
    opened.resolve()
  }
  socket.onmessage = ({ data }) => stream.received(data as Buffer)
  socket.onclose = ({ code, reason }) => {
    if (stream.isOpen) stream.closed(code, reason)
    else opened.reject(new Error(`${url} cannot be reached (${reason === '' ? `WebSocket code ${code}` : reason})`))
  }
  opened.promise.catch(() => {})
  return stream
}

/** Writes wait until the WebSocket is open. */
class OpeningStream extends WebSocketStream {
  /** The other end speaks WebSocket at least. */
  isOpen = false
  isProxied = false
  readonly #opened: PromiseWithResolvers<void>

  constructor(opened: PromiseWithResolvers<void>, socket: ConstructorParameters<typeof WebSocketStream>[0]) {
    super(socket)
    this.#opened = opened
  }

  override _open(callback: (error: Error | null) => void): void {
    this.#opened.promise.then(() => callback(null), callback)
  }

  /** streamx destroys a stream only after `_open` has ended, which takes minutes behind a firewall that drops packets. */
  override _predestroy(): void {
    super._predestroy()
    this.#opened.reject(new Error('the WebSocket was closed before it opened'))
  }
}
