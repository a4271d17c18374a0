import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import Hyperswarm, { type HyperswarmOptions } from 'hyperswarm'
import { Diagnosis } from '../link/dial/diagnosis.ts'
import { closeQuietly, type Dial, firstToOpen } from '../link/first-to-open.ts'
import type { DhtNode } from './dht-node.ts'
import { headStartMs, punchObstacle } from './dial.ts'
import { allConnectionsOf, dialQueuedPeers } from './internals/hyperswarm.ts'
import type { NetworkFacts } from './netcheck/facts.ts'
import type { NetworkWatch } from './netcheck/network-watch.ts'
import { bothRandom, dhtObstacle, obstacleText } from './netcheck/obstacles.ts'
import type { RelayDirectory } from './relay-directory.ts'

/** One member is enough, and each dial costs its member a handshake. The number doubles while none responds. */
const parallelDials = { first: 2, max: 16, doublingMs: 1500 }

interface TopicDial {
  node: DhtNode
  relays: RelayDirectory
  keyPair: NoiseKeyPair
  topic: Buffer
  network: Pick<NetworkWatch, 'facts'>
}

interface Progress {
  isFound: boolean
  /** HyperDHT's error codes of the connections that have failed. */
  codes: Set<string>
}

/**
 * Connects to whoever of a topic answers first: directly, or a little later by a relay. Hyperswarm with a relay from the
 * start takes it also where punching would do, and is slower then. Rejects with one sentence when nobody is reached.
 */
export function dialTopic(dial: TopicDial, signal: AbortSignal): Promise<NoiseSecretStream> {
  const { node, relays } = dial
  const progress: Progress = { isFound: false, codes: new Set() }
  const dials: Dial<NoiseSecretStream>[] = [(given) => search(dial, progress, () => null, given)]
  if (node.firewalled) {
    dials.push(async (given) => {
      await Bun.sleep(headStartMs)
      return search(dial, progress, () => relays.choose(), given)
    })
  }
  return firstToOpen({ dials, streamOf: (stream) => stream, none: '', signal }).catch(() => {
    throw failureOf(progress, dial.network.facts({ isFinal: true }))
  })
}

function failureOf({ isFound, codes }: Progress, facts: NetworkFacts): Error {
  const ofDht = dhtObstacle(facts)
  if (ofDht !== undefined) return new Diagnosis(obstacleText(ofDht), { isPartial: true })
  if (!isFound) {
    const advice = 'check that a member is running, and run `skein network check` on it'
    return new Diagnosis(`no member was found in the DHT: ${advice}`, { isPartial: true })
  }
  const obstacles = [...codes].flatMap((code) => punchObstacle(code) ?? [])
  const obstacle = obstacles.includes(bothRandom) ? bothRandom : obstacles[0]
  if (obstacle !== undefined) return new Diagnosis(`a member was found, but ${obstacleText(obstacle)}`)
  // A member ignores the handshake of a key that it does not know.
  const cause = codes.size === 0 ? 'no connection opened in time' : 'it is offline or does not know the token'
  return new Diagnosis(`a member was found, but ${cause}`, { isPartial: true })
}

async function search(
  { node, keyPair, topic }: TopicDial,
  progress: Progress,
  relayThrough: () => Buffer | null,
  signal: AbortSignal,
): Promise<NoiseSecretStream> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<NoiseSecretStream>()
  const abort = () => reject(signal.reason)
  signal.addEventListener('abort', abort)
  const swarm = openSwarm({ dht: node, keyPair, relayThrough, maxParallel: parallelDials.first })
  const widening = setInterval(() => {
    if (swarm.peers.size === 0) return
    swarm.maxParallel = Math.min(parallelDials.max, 2 * swarm.maxParallel)
    dialQueuedPeers(swarm)
  }, parallelDials.doublingMs)
  let isOver = false
  swarm.on('connection', (stream) => {
    if (isOver) return closeQuietly(stream)
    isOver = true
    // Until its owner listens: an error that nobody hears would end the process.
    stream.on('error', () => {})
    resolve(stream)
  })
  // Hyperswarm 4 has no event for a failed connection.
  const failed = ({ code }: NodeJS.ErrnoException) => code !== undefined && progress.codes.add(code)
  swarm.on('update', () => {
    for (const stream of allConnectionsOf(swarm)) {
      progress.isFound = true
      stream.off('error', failed).on('error', failed)
    }
  })
  swarm.join(topic, { server: false, client: true })
  swarm.flush().then(() => reject(new Error('nobody was reached')))
  try {
    return await promise
  } finally {
    isOver = true
    clearInterval(widening)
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
