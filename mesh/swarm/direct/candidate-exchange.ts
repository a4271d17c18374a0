import { isIP } from 'node:net'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import type { Endpoint } from '../endpoint.ts'
import { firewall, type NoisePayload, NoiseWrap } from '../internals/hyperdht.ts'

/** The most candidates in one handshake. Further ones are left out. */
const maxCandidates = 4
/** HyperDHT's codec writes all eight groups of an address. */
const mappedPrefix = '0:0:0:0:0:ffff:'

/** The endpoints of a node's direct sockets, which the DHT cannot represent: IPv6 addresses and a mapped port. */
export interface CandidateExchange {
  ownCandidates(): Endpoint[]
  /** Called during a handshake through the DHT. As the responder, this node has not checked the peer's key yet. */
  candidatesReceived(publicKey: Buffer, candidates: Endpoint[], isInitiator: boolean): void
}

/** The DHT nodes that forward handshakes to a node. HyperDHT itself names only those of the responder. */
export interface HomeExchange {
  /** False for an IPv4 address if this node has only IPv6. */
  canReach(host: string): boolean
  ownHomes(): Endpoint[]
  /** As the responder, this node has not checked the peer's key yet. */
  homesReceived(publicKey: Buffer, homes: Endpoint[], isInitiator: boolean): void
}

/**
 * HyperDHT's handshake with candidates in the field `addresses6`, which HyperDHT encrypts and carries but never
 * uses. Stock nodes forward it unchanged. IPv4 candidates are IPv4-mapped addresses.
 */
export class CandidateHandshake extends NoiseWrap {
  readonly #exchange: CandidateExchange
  readonly #homes: HomeExchange | undefined
  readonly #isInitiator: boolean

  constructor(
    exchange: CandidateExchange,
    keyPair: NoiseKeyPair,
    remotePublicKey?: Buffer | null,
    homes?: HomeExchange,
  ) {
    super(keyPair, remotePublicKey ?? undefined)
    this.#exchange = exchange
    this.#homes = homes
    this.#isInitiator = Boolean(remotePublicKey)
  }

  override send(payload: NoisePayload): Buffer {
    const own = this.#exchange.ownCandidates().slice(0, maxCandidates)
    const relayAddresses = payload.relayAddresses ?? this.#homes?.ownHomes()
    return super.send({
      ...payload,
      relayAddresses,
      addresses6: own.map(({ host, port }) => ({ host: toIpv6(host), port })),
    })
  }

  override recv(message: Uint8Array): NoisePayload {
    const payload = super.recv(message)
    const received = (payload.addresses6 ?? []).filter(({ port }) => port > 0).slice(0, maxCandidates)
    const candidates = received.map(({ host, port }) => ({ host: fromIpv6(host), port }))
    if (candidates.length > 0) this.#exchange.candidatesReceived(this.remotePublicKey!, candidates, this.#isInitiator)
    this.#homes?.homesReceived(this.remotePublicKey!, payload.relayAddresses ?? [], this.#isInitiator)
    const [open] = payload.firewall === firewall.open ? (payload.addresses4 ?? []) : []
    if (open === undefined || this.#homes?.canReach(open.host) !== false) return payload
    // HyperDHT would connect to a public peer's address without trying it, and drop the relay. A failing punch keeps it.
    const holepunch = { id: 0, relays: [{ relayAddress: open, peerAddress: open }] }
    return { ...payload, firewall: firewall.unknown, holepunch }
  }
}

function toIpv6(host: string): string {
  if (isIP(host) === 6) return host
  const hex = Buffer.from(host.split('.').map(Number)).toString('hex')
  return `${mappedPrefix}${hex.slice(0, 4)}:${hex.slice(4)}`
}

/** In the form in which sockets report addresses. */
function fromIpv6(host: string): string {
  if (!host.startsWith(mappedPrefix)) return new URL(`udp://[${host}]`).hostname.slice(1, -1)
  const groups = host.slice(mappedPrefix.length).split(':')
  return Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex').join('.')
}
