/** How a client without UDP reaches a node behind NAT: by WebSocket to a rendezvous, which dials the node. See DESIGN.md. */
import { createHash } from 'node:crypto'
import { formatEndpoint, parseEndpoint } from '../../../../../mesh/swarm/endpoint.ts'

/** A node's first message. The rendezvous forwards nothing to a peer that has not sent it. */
export const relayConsent = Buffer.from('skein connect relay 1')

/** The TCP port with the rendezvous' own number belongs to publishing. */
export const relayPortOf = (udpPort: number): number => udpPort + 1

/** The seed of the key with which a rendezvous dials for a profile. It entitles to a handshake and nothing else. */
export const ticketOf = (profileKey: Buffer): Buffer =>
  createHash('sha256').update('skein connect relay ticket').update(profileKey).digest()

export function relayUrl(rendezvous: string, nodeKey: string, profileKey: Buffer): URL {
  const { host, port } = parseEndpoint(rendezvous)
  const path = `/skein/relay/${nodeKey}/${ticketOf(profileKey).toString('hex')}`
  return new URL(path, `ws://${formatEndpoint({ host, port: relayPortOf(port) })}`)
}

export interface RelayRequest {
  nodeKey: Buffer
  ticket: Buffer
}

export function parseRelayUrl(url: string): RelayRequest | undefined {
  const [, node, ticket] = /\/skein\/relay\/([0-9a-f]{64})\/([0-9a-f]{64})$/.exec(url) ?? []
  return node && ticket ? { nodeKey: Buffer.from(node, 'hex'), ticket: Buffer.from(ticket, 'hex') } : undefined
}
