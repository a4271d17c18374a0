import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import type { Server } from 'hyperdht'
import Hyperswarm, { type Discovery, type HyperswarmOptions } from 'hyperswarm'
import { Signal } from '../concurrency/signal.ts'
import { closeQuietly, type Dial, firstToOpen } from '../link/first-to-open.ts'
import type { DhtNode } from './dht-node.ts'
import { headStartMs } from './dial.ts'
import type { RelayDirectory } from './relay-directory.ts'

/** Hyperswarm's own next try comes after ten minutes. */
const retryAfterMs = 5000
const maxParallelDials = 16

/**
 * Members announced under topics. Hyperswarm's server is replaced by the one that serves links: its own would ban for good
 * whom it refused once, and keep one connection with a peer, so that a handshake played again ended the real one.
 */
export class AnnouncedTopics {
  readonly #node: DhtNode
  readonly #swarm: Hyperswarm
  #topics: Discovery[] = []
  readonly #wanted = new Signal()
  #announcing: Promise<void> | undefined

  constructor(node: DhtNode, keyPair: NoiseKeyPair, server: Server) {
    this.#node = node
    this.#swarm = openSwarm({ dht: node, keyPair })
    this.#swarm.server = server
  }

  /** Lets this node be found: by its key, and under these topics of 32 bytes. Rejects when it cannot listen. */
  async listen(topics: Buffer[]): Promise<void> {
    this.#topics = topics.map((topic) => this.#swarm.join(topic, { server: true, client: false }))
    await this.#swarm.listen()
    await this.refresh()
  }

  /** Announces the topics anew, again and again until nodes of the DHT have answered. */
  refresh(): Promise<void> {
    this.#wanted.notify()
    this.#announcing ??= this.#announce().finally(() => {
      this.#announcing = undefined
    })
    return this.#announcing
  }

  async #announce(): Promise<void> {
    while (!this.#node.destroyed) {
      // Hyperswarm 4.17 rejects, rather than give false, where its own refresh was under way already.
      const done = await Promise.all(this.#topics.map((topic) => topic.refresh().catch(() => false)))
      if (done.every(Boolean)) return
      await this.#wanted.next(retryAfterMs)
    }
  }
}

interface TopicDial {
  node: DhtNode
  relays: RelayDirectory
  keyPair: NoiseKeyPair
  topic: Buffer
}

/**
 * Connects to whoever of a topic answers first: directly, or a little later by a relay. Hyperswarm with a relay from the
 * start takes it also where punching would do, and is slower then. Rejects with one sentence when nobody is reached.
 */
export function dialTopic(dial: TopicDial, signal: AbortSignal): Promise<NoiseSecretStream> {
  const { node, relays } = dial
  const dials: Dial<NoiseSecretStream>[] = [(given) => search(dial, () => null, given)]
  if (node.firewalled) {
    dials.push(async (given) => {
      await Bun.sleep(headStartMs)
      return search(dial, () => relays.choose(), given)
    })
  }
  return firstToOpen({ dials, streamOf: (stream) => stream, none: '', signal })
}

async function search(
  { node, keyPair, topic }: TopicDial,
  relayThrough: () => Buffer | null,
  signal: AbortSignal,
): Promise<NoiseSecretStream> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<NoiseSecretStream>()
  const abort = () => reject(signal.reason)
  signal.addEventListener('abort', abort)
  const swarm = openSwarm({ dht: node, keyPair, relayThrough, maxParallel: maxParallelDials })
  let isOver = false
  swarm.on('connection', (stream) => {
    if (isOver) return closeQuietly(stream)
    isOver = true
    // Until its owner listens: an error that nobody hears would end the process.
    stream.on('error', () => {})
    resolve(stream)
  })
  swarm.join(topic, { server: false, client: true })
  swarm.flush().then(() => {
    const isFound = swarm.peers.size > 0
    reject(
      new Error(
        isFound
          ? 'found in the DHT but not reached: it is off or does not know the token'
          : 'nobody was found in the DHT',
      ),
    )
  })
  try {
    return await promise
  } finally {
    isOver = true
    signal.removeEventListener('abort', abort)
    // Dials that are under way may still open; no more are begun.
    swarm.maxParallel = 0
    swarm.leave(topic)
  }
}

/** Ends with the node: before, Hyperswarm would take back what was announced, and wait for others to answer. */
function openSwarm(options: HyperswarmOptions): Hyperswarm {
  const swarm = new Hyperswarm(options)
  options.dht.once('close', async () => {
    await swarm.clear()
    await swarm.destroy({ force: true })
  })
  return swarm
}
