/** Tunnels over one encrypted TCP connection, for traffic that must take a certain network and not the link to the peer. */
import type { Socket } from 'node:net'
import NoiseSecretStream, { type NoiseOptions } from '@hyperswarm/secret-stream'
import type { Duplex } from 'streamx'
import { TunnelSession } from './session.ts'
import { tunnelOf } from './tunnel-stream.ts'
import type { Tunnel } from './tunnels.ts'

const keepAliveMs = 5000
const silenceMs = 30_000
/** A handshake is much shorter. Without this limit, a stranger could make the stream buffer a frame of 16 MB. */
const maxHandshakeBytes = 4096

/** Carries one tunnel, and closes with it. */
export class SocketSession {
  /** The peer's public key after the handshake. Rejects with the reason if the connection ends first. */
  readonly peerKey: Promise<string>
  readonly #stream: NoiseSecretStream
  readonly #session: TunnelSession
  readonly #incoming = Promise.withResolvers<Tunnel>()

  /** The end that knows `remotePublicKey` starts the handshake. */
  constructor(
    private readonly socket: Socket,
    keys: Pick<NoiseOptions, 'keyPair' | 'remotePublicKey'>,
  ) {
    const isInitiator = keys.remotePublicKey !== undefined
    const stream = new NoiseSecretStream(isInitiator, socket as unknown as Duplex, { pattern: 'IK', ...keys })
    const session = new TunnelSession({
      send: (frame) => stream.write(Buffer.from(frame)),
      hold: () => () => stream.end(null),
      opening: (opened) => {
        if (isInitiator || session.streams > 1) return opened.reset('this connection carries only one tunnel')
        this.#incoming.resolve(tunnelOf(opened))
        opened.accept()
      },
    })
    this.#stream = stream
    this.#session = session
    let reason = 'the connection was closed'
    const fail = ({ code, message }: NodeJS.ErrnoException): void => {
      if (!socket.destroyed || code) reason = code ?? message
      socket.destroy()
    }
    const closed = new Promise<never>((_, reject) => {
      socket.on('close', () => {
        stream.destroy()
        session.close(reason)
        reject(new Error(reason))
      })
    })
    let isOpen = false
    const opened = stream.opened.then((hasOpened) => {
      isOpen = hasOpened
      return hasOpened ? stream.remotePublicKey.toString('hex') : closed
    })
    this.peerKey = Promise.race([opened, closed])
    closed.catch(this.#incoming.reject)
    // Nobody waits for it at the end that opens the tunnel.
    this.#incoming.promise.catch(() => undefined)
    socket.setNoDelay(true).on('error', fail)
    socket.on('data', () => {
      if (!isOpen && socket.bytesRead > maxHandshakeBytes) fail(new Error('another program is at that port'))
    })
    stream.on('error', fail).on('drain', () => session.drained())
    stream.on('data', (frame) => {
      try {
        session.receive(frame as Buffer)
      } catch (error) {
        fail(error as Error)
      }
    })
    stream.on('end', () => stream.end(null))
    stream.setKeepAlive(keepAliveMs)
    stream.setTimeout(silenceMs)
  }

  /** Call it after the handshake. Writes wait until the peer has accepted the tunnel. */
  open(): Tunnel {
    const stream = this.#session.open('', { data() {}, ended() {}, reset() {} })
    return tunnelOf(stream)
  }

  /** The tunnel that the peer opens. Check `peerKey` first. */
  accept(): Promise<Tunnel> {
    return this.#incoming.promise
  }

  close(): void {
    this.#stream.destroy()
    this.socket.destroy()
  }
}
