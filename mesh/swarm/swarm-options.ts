import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import type { IsOverlayAddress } from '../link/underlay-addresses.ts'
import type { Logger } from '../logger/logger.ts'
import type { Ipv6Twin } from '../udx/socket.ts'
import type { Dht } from './dht-choice.ts'
import type { CandidateExchange } from './direct/candidate-exchange.ts'
import type { DiscoveryCache } from './discovery-cache.ts'
import type { Ipv6Service } from './rendezvous.ts'

export interface SwarmOptions {
  keyPair: NoiseKeyPair
  /** Topics of 32 bytes under which this node is to be found. */
  topics?: Buffer[]
  /** `host:port` of rendezvous and of public members, as configured, from a token, or remembered. */
  bootstrap: string[]
  dht: Dht
  /** The node stays out of the DHT until `pauseDht(false)`. */
  isDhtPaused?: boolean
  /** IPv4 address to bind to. Default 0.0.0.0. */
  host?: string
  /** UDP port; a public node uses the three after it as well. Any free one when left out, but not on a public node. */
  port?: number
  /** IPv4 address at which everybody reaches `port` of this host; found out when left out. */
  publicHost?: string
  /** It only dials, for a moment: it is no rendezvous, wherever it is. */
  isBrief?: boolean
  /** Those who are no peers yet, such as joining nodes, and what becomes of their connections. */
  guests?: Guests
  /** Gives and gets the candidates that handshakes carry. */
  candidates?: CandidateExchange
  /** What earlier runs have learnt. By default it starts empty and is only in memory. */
  cache?: DiscoveryCache
  /** Lets a public node be a rendezvous for nodes that have only IPv6. */
  ipv6?: SharedIpv6
  /** Hosts that nothing is sent to and nothing taken from. */
  isInside?: IsOverlayAddress
  log: Logger
}

/** The IPv6 socket on the DHT's port belongs to `DirectTransport`, which shares it. */
export interface SharedIpv6 extends Ipv6Service {
  share(receive: (datagram: Buffer, port: number, host: string) => void): Ipv6Twin
}

interface Guests {
  isAllowed(publicKey: Buffer): boolean
  /** `from` is the address that it came from. */
  accept(stream: NoiseSecretStream, from: string, path: { readonly host?: string }): void
}
