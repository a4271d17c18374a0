import { createHash } from 'node:crypto'
import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { JoinDialler } from '../identity/join.ts'
import type { JoinToken, tokenKeyPair } from '../identity/token.ts'
import { Diagnosis } from '../link/dial/diagnosis.ts'
import { type Dial, firstToOpen } from '../link/first-to-open.ts'
import type { PeerAddresses, PeerKey } from '../link/links.ts'
import type { Logger } from '../logger/logger.ts'
import { stableAddresses } from '../udx/host-interfaces.ts'
import type { Dht } from './dht-choice.ts'
import { DirectTransport } from './direct/direct-transport.ts'
import { SwarmTransport } from './swarm-transport.ts'

/** Under this topic the members of a cluster are found by nodes that want to join; told by the token's cluster key. */
export function joinTopic(clusterKey: string): Buffer {
  return createHash('sha256').update('skein join topic').update(clusterKey).digest()
}

/** The topic of a restored cluster's members, for as long as they await a former member. */
export function rejoinTopic(clusterKey: string): Buffer {
  return createHash('sha256').update('skein rejoin topic').update(clusterKey).digest()
}

/** Keeps the NAT mapping open while the join waits, and detects a member that has gone. */
const keepAliveMs = 5000

interface SwarmJoinOptions {
  /** The public DHT is used only if the token names no rendezvous. */
  dht: Dht
  /** IPv4 address to bind to. Default 0.0.0.0. */
  host?: string
  /** Members met otherwise, such as on the local network. */
  more?: () => ReadonlyMap<PeerKey, PeerAddresses>
  /** Default `joinTopic`. */
  topicOf?: typeof joinTopic
  log: Logger
}

/** Joins through the DHT of the token's rendezvous, by the token's key pair, also where both ends are behind NAT. */
export class SwarmJoinDialler implements JoinDialler {
  readonly #options: SwarmJoinOptions

  constructor(options: SwarmJoinOptions) {
    this.#options = options
  }

  async dial(token: JoinToken, keys: ReturnType<typeof tokenKeyPair>, signal: AbortSignal): Promise<NoiseSecretStream> {
    const { dht, host, log, more, topicOf = joinTopic } = this.#options
    const { rendezvous } = token.endpoints
    const direct = new DirectTransport({ keyPair: keys, hostAddresses: stableAddresses, log })
    const transport = new SwarmTransport({
      keyPair: keys,
      candidates: direct,
      bootstrap: rendezvous,
      dht: rendezvous.length > 0 && dht === 'public' ? 'none' : dht,
      host,
      isBrief: true,
      log,
    })
    const close = () => Promise.all([transport.close(), direct.close()])
    // A member that is found through the DHT may be reached only at one of the candidates in its handshake.
    const atCandidate = Promise.withResolvers<NoiseSecretStream>()
    const orAtCandidate = (dial: Promise<NoiseSecretStream>) => Promise.race([dial, atCandidate.promise])
    try {
      const owner = { isAllowed: () => false, pathChanged() {} }
      await direct.start({ ...owner, accept: ({ stream }) => atCandidate.resolve(stream) })
      await transport.start({ ...owner, accept: ({ stream }) => stream.destroy() })
      const dials = [...(more?.() ?? [])].map(([peer, addresses]): Dial<NoiseSecretStream> => {
        return (given) => transport.dial(peer, addresses, given)?.then(({ stream }) => stream)
      })
      const canSearch = rendezvous.length > 0 || dht !== 'none'
      if (canSearch) dials.push((given) => orAtCandidate(transport.dialTopic(topicOf(token.clusterKey), given)))
      const stream = await firstToOpen({
        dials,
        streamOf: (opened) => opened,
        none: 'no rendezvous is known, and no member was found on the local network',
        signal,
      })
      stream.setKeepAlive(keepAliveMs)
      stream.once('close', close)
      return stream
    } catch (error) {
      await close()
      // The search is the last dial. It knows more than those of neighbours.
      const last: unknown = error instanceof AggregateError && error.errors.at(-1)
      throw last instanceof Diagnosis ? last : error
    }
  }
}
