import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { ArchiveLocation } from './appended.ts'

/** The compressed container runtime that is embedded in this executable. */
export interface EmbeddedPayload {
  /** Finds the archive (tar with zstd). Throws if it is missing. */
  locate(): ArchiveLocation
  /** SHA-256 of the manifest, which names the hash of every file. */
  checksum: string
  /** Space that the unpacked files take. */
  unpackedBytes: number
}

/**
 * When run from source, returns what `scripts/build` (or `bun scripts/payload/main.ts`) last wrote to dist/. The build
 * replaces this module with one that finds the archive at the executable's end (scripts/executable/embed.ts). Undefined
 * if there is no payload (SKEIN_PAYLOAD=none, or never built).
 */
export function embeddedPayload(): EmbeddedPayload | undefined {
  const base = join(import.meta.dir, '../../dist', `payload-linux-${process.arch}`)
  if (!existsSync(`${base}.json`)) return undefined
  const { checksum, unpackedBytes } = JSON.parse(readFileSync(`${base}.json`, 'utf8')) as EmbeddedPayload
  const path = `${base}.tar.zst`
  return { locate: () => ({ path, offsetBytes: 0, sizeBytes: statSync(path).size }), checksum, unpackedBytes }
}

/** Describes an archive that can be an image's layer. It is separate from the runtime, so that a node's start never reads it. */
export interface LayerFacts {
  sha256: string
  /** Of the archive without its compression. */
  tarSha256: string
  sizeBytes: number
}

/** Describes the archive with kubectl and Helm. */
export interface ClientFacts extends LayerFacts {
  versions: { kubectl: string; helm: string }
}

export type EmbeddedLayer = LayerFacts & Pick<EmbeddedPayload, 'locate'>
export type EmbeddedClients = ClientFacts & EmbeddedLayer

/** Found in the same way as `embeddedPayload`. */
export const embeddedClients = (): EmbeddedClients | undefined => layerInDist<ClientFacts>('clients')

/** NFS-Ganesha with its libraries. Found in the same way as `embeddedPayload`. */
export const embeddedFileServer = (): EmbeddedLayer | undefined => layerInDist('file-server')

function layerInDist<Facts extends LayerFacts>(name: string): (Facts & EmbeddedLayer) | undefined {
  const base = join(import.meta.dir, '../../dist', `${name}-linux-${process.arch}`)
  if (!existsSync(`${base}.json`)) return undefined
  const facts = JSON.parse(readFileSync(`${base}.json`, 'utf8')) as Facts
  return { ...facts, locate: () => ({ path: `${base}.tar.zst`, offsetBytes: 0, sizeBytes: facts.sizeBytes }) }
}
