/** What nodes ask each other about images. These types travel as JSON between releases, so fields are only added. */
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Credentials } from '../credentials.ts'

/** An OCI content descriptor. */
export interface Descriptor {
  mediaType: string
  digest: string
  size: number
}

/** The grant of an image that was imported, or pulled without credentials. Other grants are hashes of credentials. */
export const publicGrant = 'public'

export interface SharedImage {
  /** Fully qualified, with a tag or a digest. */
  name: string
  /** Its index or manifest. */
  root: Descriptor
  grants: string[]
  /** It came from an archive, on this node or on another. */
  isImported: boolean
  /** When a registry or an import last gave the name to this root, in cluster time. */
  resolvedMs: number
}

/** The layers that a node holds, or wants, for one image. */
export interface Holding {
  repository: string
  grants: string[]
  digests: string[]
  /** Whether the node is about to download these layers for its site, or is doing so. */
  claim?: 'requested' | 'held'
}

export interface ImageQuery {
  name?: string
  digests?: string[]
}

export interface ImageOffer {
  /** Of the hashes in this node's grants. */
  salt: string
  /** The images that have the requested name. */
  images: SharedImage[]
  /** Restricted to the requested digests. */
  holdings: Holding[]
  /** How many bytes of each requested layer can be read. A download in progress has fewer than the layer's size. */
  sizes: Record<string, number>
}

export interface BlobRequest {
  digest: string
  offset: number
  /** No pod is waiting, so the sender's hours for bulk transfers apply. */
  isBackground?: boolean
}

/** The other nodes, by name. */
export interface ImagePeers {
  /** The reachable nodes of this site. */
  neighbours(): Promise<string[]>
  /** A few nodes of other sites that probably have the image. `version` changes when their lists of images do. */
  remoteHolders(name: string): Promise<{ nodes: string[]; version: string }>
  query(node: string, query: ImageQuery): Promise<ImageOffer>
  read(node: string, request: BlobRequest): AsyncIterable<Uint8Array>
}

export function grantOf(salt: string, credentials: Credentials | undefined): string {
  if (credentials === undefined) return publicGrant
  const { username, password, identityToken, registryToken } = credentials
  const text = JSON.stringify([salt, username, password, identityToken, registryToken])
  return createHash('sha256').update(text).digest('base64url')
}

export function isGranted(grants: readonly string[], salt: string, credentials: Credentials | undefined): boolean {
  return grants.includes(publicGrant) || grants.includes(grantOf(salt, credentials))
}

/** The offers by node. A node that is down or does not share images is left out. */
export async function queryAll(
  peers: ImagePeers,
  nodes: readonly string[],
  query: ImageQuery,
): Promise<Map<string, ImageOffer>> {
  const results = await Promise.allSettled(nodes.map((node) => peers.query(node, query)))
  return new Map(results.flatMap((result, at) => (result.status === 'fulfilled' ? [[nodes[at]!, result.value]] : [])))
}

const followPauseMs = 500
const maxEmptyReads = 4

/** Reads a blob, also while the node is still downloading it. Ends early if the blob stops growing. */
export async function* followBlob(
  peers: ImagePeers,
  node: string,
  { offset, ...request }: BlobRequest,
  sizeBytes: number,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for (let emptyReads = 0; emptyReads <= maxEmptyReads; emptyReads++) {
    for await (const chunk of peers.read(node, { ...request, offset })) {
      signal.throwIfAborted()
      offset += chunk.length
      emptyReads = 0
      yield chunk
    }
    if (offset >= sizeBytes) return
    await sleep(followPauseMs, undefined, { signal })
  }
}
