import { Backoff, equalJitter, withJitter } from '../../../../../mesh/clock/backoff.ts'
import { Signal } from '../../../../../mesh/concurrency/signal.ts'
import { closeQuietly } from '../../../../../mesh/link/first-to-open.ts'
import type { PathKind } from '../../../../../mesh/link/links.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import { CommandError } from '../../../../framework/command.ts'
import { isClientBuild } from '../../../../framework/release.ts'
import { provenText, signWith } from '../../../operations/dashboard/index.ts'
import { Channel } from '../protocol/channel.ts'
import { type Directory, proofOrigin, type StreamRequest, type Welcome } from '../protocol/messages.ts'
import type { Dialler, Path } from './dialler.ts'
import { isDirectory, type Profile } from './profile.ts'

interface UplinkOptions {
  profile: Pick<Profile, 'certificate' | 'keyPem' | 'directory'>
  createDialler(directory: Directory): Dialler
  /** Called at each connect, and when the cluster has changed. A throw stops the uplink. */
  updated(welcome: Welcome): void
  connected(welcome: Welcome, path: PathKind): void
  disconnected(reason: string): void
}

const retries = { firstMs: 250, maxMs: 15_000 }
const welcomeTimeoutMs = 10_000
/** How long a new connection waits for a session. */
const patienceMs = 20_000

/** Keeps a session with one of the cluster's nodes. */
export class Uplink {
  readonly #stopped = new AbortController()
  readonly #retry = new Signal()
  readonly #connected = new Signal()
  readonly #backoff = new Backoff(retries)
  readonly #channels = new Set<Channel>()
  #directory: Directory
  /** Nodes that were reached but gave no session. They would win each dial again. */
  #skipped: string[] = []
  /** New streams use this channel. An earlier, relayed channel stays open until its streams have ended. */
  #current: Channel | undefined
  #attempt = new AbortController()
  #failure: unknown

  constructor(private readonly options: UplinkOptions) {
    this.#directory = options.profile.directory
  }

  /** Resolves after `stop`. Rejects when the cluster refuses the profile. */
  async run(): Promise<void> {
    const { signal } = this.#stopped
    while (!signal.aborted) {
      this.#attempt = new AbortController()
      if (this.#directory.nodes.every(({ key }) => this.#skipped.includes(key))) this.#skipped = []
      const nodes = this.#directory.nodes.filter(({ key }) => !this.#skipped.includes(key))
      const dialler = this.options.createDialler({ ...this.#directory, nodes })
      const reason = await this.#session(dialler).catch((error: Error) => error.message)
      for (const channel of this.#channels) channel.close(reason)
      await dialler.close()
      if (signal.aborted) break
      this.options.disconnected(reason)
      await this.#retry.next(withJitter(this.#backoff.nextMs(), equalJitter, Math.random()))
    }
    if (this.#failure) throw this.#failure
  }

  stop(failure?: unknown): void {
    this.#failure ??= failure
    this.#stopped.abort()
    for (const channel of this.#channels) channel.close('skein connect is stopping')
    this.#retry.notify()
    this.#connected.notify()
  }

  /** Ends the pause between two attempts. */
  retryNow(): void {
    this.#backoff.reset()
    this.#retry.notify()
  }

  networkChanged(): void {
    this.#attempt.abort(new Error("this machine's network has changed"))
    this.retryNow()
    this.#current?.probe()
  }

  /** Waits for a session, and tries again if the session ends before the node has accepted the stream. */
  async open(request: StreamRequest): Promise<Tunnel> {
    const endMs = performance.now() + patienceMs
    while (performance.now() < endMs && !this.#stopped.signal.aborted) {
      const channel = this.#current
      try {
        if (channel && !channel.isClosed) return await channel.open(request)
        await this.#connected.next(endMs - performance.now())
      } catch (error) {
        if (!channel?.isClosed) throw error
      }
    }
    throw this.#failure ?? new Error('there is no connection to the cluster')
  }

  /** Returns the reason why it ended. */
  async #session(dialler: Dialler): Promise<string> {
    const signal = AbortSignal.any([this.#stopped.signal, this.#attempt.signal])
    const skipped = this.#skipped.splice(0)
    let first: { peer: string; greeted: Promise<void> } | undefined
    const path = await dialler.dial(signal, (direct) => {
      if (direct.peer !== first?.peer) return closeQuietly(direct.stream)
      // After a failure, the relayed channel stays in use.
      first.greeted.then(() => this.#greet(direct)).catch(() => closeQuietly(direct.stream))
    })
    try {
      first = { peer: path.peer, greeted: this.#greet(path) }
      await first.greeted
      this.#backoff.reset()
      while (!this.#current!.isClosed) await this.#current!.closed
      return await this.#current!.closed
    } catch (error) {
      this.#skipped = [...skipped, path.peer]
      throw error
    } finally {
      first = undefined
    }
  }

  /** Authenticates on a new connection, and makes it the current channel. */
  async #greet({ stream, pathKind }: Path): Promise<void> {
    const { certificate, keyPem } = this.options.profile
    const welcomed = Promise.withResolvers<Welcome | undefined>()
    const channel: Channel = new Channel(stream, {
      message: (message) => {
        if (message.type === 'welcome') {
          this.#update(message)
          welcomed.resolve(message)
        } else if (message.type === 'goodbye') {
          if (message.isFinal)
            this.stop(new CommandError(`${message.reason}: ask the cluster's administrator for a new profile`))
          channel.close(message.reason)
        }
      },
    })
    this.#channels.add(channel)
    void channel.closed.then(() => {
      this.#channels.delete(channel)
      welcomed.resolve(undefined)
    })
    if (this.#stopped.signal.aborted) this.stop()
    const signature = await signWith(keyPem, provenText(proofOrigin, stream.handshakeHash.toString('hex')))
    channel.send({ type: 'hello', certificate, signature: signature ?? '', lacksDht: isClientBuild })
    const timer = setTimeout(() => channel.close('the node does not respond'), welcomeTimeoutMs)
    const welcome = await welcomed.promise
    clearTimeout(timer)
    if (welcome === undefined || channel.isClosed) throw new Error(await channel.closed)
    this.#current?.closeWhenIdle()
    this.#current = channel
    this.#connected.notify()
    this.options.connected(welcome, pathKind)
  }

  #update(welcome: Welcome): void {
    if (!isDirectory(welcome.directory)) throw new Error('the list of nodes is malformed')
    this.#directory = welcome.directory
    try {
      this.options.updated(welcome)
    } catch (error) {
      this.stop(error)
    }
  }
}
