/** What a client and a node send each other. They may be of different releases, so fields and types are only added. */
import type { PeerAddresses, PeerKey } from '../../../../../mesh/link/links.ts'

/** The name of the kubeconfig extension that turns a kubeconfig into a profile. */
export const extensionName = 'skein-connect'
/** Takes the place of the origin in a certificate proof. The challenge is the hash of the Noise handshake. */
export const proofOrigin = 'skein connect'

/** How a client finds the cluster. */
export interface Directory {
  nodes: (PeerAddresses & { key: PeerKey; name: string })[]
  rendezvous: string[]
  usesPublicDht: boolean
  /** The bootstrap nodes of a private DHT. */
  dhtHosts?: readonly string[]
}

export interface ProfileExtension {
  format: 1
  /** A name that no other cluster has. Absent in profiles that an earlier release wrote. */
  cluster?: string
  /** The secret seed of the client's Noise key, in hex. */
  seed: string
  /** The SHA-256 fingerprint of the user's certificate. Absent in profiles that an earlier release wrote. */
  fingerprint?: string
  directory: Directory
}

export interface ClusterNetwork {
  domain: string
  /** The Service ranges, and then the pod ranges. */
  ranges: string[]
}

/** The response to `hello`. It is sent again when its contents change. */
export interface Welcome {
  type: 'welcome'
  user: string
  node: string
  network: ClusterNetwork
  directory: Directory
}

export type Message =
  /** With `lacksDht`, this client cannot find the cluster through a DHT. */
  | { type: 'hello'; certificate: string; signature: string; lacksDht?: boolean }
  | Welcome
  /** With `isFinal`, other nodes would refuse the client too. */
  | { type: 'goodbye'; reason: string; isFinal: boolean }

/** Only clients open streams. A DNS query is in base64, and the stream's contents are the response. */
export type StreamRequest =
  { type: 'tcp'; address: string; port: number } | { type: 'dashboard' } | { type: 'dns'; query: string }
