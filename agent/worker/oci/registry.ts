import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { writeAtomicallySync } from '../../../mesh/file/atomic-file.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { formatReference, parseReference } from './reference.ts'

/** The content of a digest: bytes in memory, or a range of a file. */
export type Blob = { mediaType: string } & ({ bytes: Uint8Array } | { file: string; offset: number; sizeBytes: number })

export interface ServedImage {
  /** With host, repository and tag. */
  name: string
  /** Digest of its manifest or index. */
  manifest: string
  blobs: Map<string, Blob>
  /** Of the user `skein`. It keeps a private image from a concurrent pull of the same name. */
  password?: string
}

export const sizeOfBlob = (blob: Blob): number => ('bytes' in blob ? blob.bytes.length : blob.sizeBytes)

/** containerd's registry host configuration (certs.d): one directory per host. */
export interface RegistryDirectories {
  /** The administrator's settings. */
  configuration: string
  /** Written from registries.yaml. Takes precedence over `configuration`. */
  generated: string
  /** Takes precedence over both. Names the hosts whose images ImageRegistry currently serves. */
  imports: string
}

const hostOf = ({ name }: ServedImage): string => parseReference(name)!.host

/**
 * A read-only OCI registry on loopback (the pull part of OCI distribution-spec 1.1). The pause image and imported
 * archives arrive from it by ordinary pulls. containerd is sent here only for the hosts of those images, because this
 * registry's "not found" would hide the errors of real registries.
 */
export class ImageRegistry {
  readonly #images = new Map<string, ServedImage>()
  readonly #server: ReturnType<typeof Bun.serve>
  readonly #imports: string

  /** @param imports see RegistryDirectories; containerd reads it on every pull */
  constructor(imports: string) {
    this.#imports = imports
    this.#server = Bun.serve({ hostname: '127.0.0.1', port: 0, fetch: (request) => this.#answer(request) })
    mkdirSync(imports, { recursive: true, mode: 0o700 })
    // An agent killed during an import may have left entries behind.
    for (const host of readdirSync(imports)) this.#conceal(host)
  }

  #announce(folder: string): void {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const text = `[host."http://127.0.0.1:${this.#server.port}"]\n  capabilities = ["pull", "resolve"]\n`
    writeAtomicallySync(join(folder, 'hosts.toml'), text, { sync: 'none' })
  }

  serve(image: ServedImage): void {
    this.#images.set(image.name, image)
    this.#announce(join(this.#imports, hostOf(image)))
  }

  withdraw(name: string): void {
    const image = this.#images.get(name)
    this.#images.delete(name)
    if (image === undefined || [...this.#images.values()].some((other) => hostOf(other) === hostOf(image))) return
    this.#conceal(hostOf(image))
  }

  #conceal(host: string): void {
    new OwnDirectory(this.#imports).removeSync(join(this.#imports, host))
  }

  async stop(): Promise<void> {
    await this.#server.stop(true)
  }

  #answer(request: Request): Response {
    const url = new URL(request.url)
    if (url.pathname === '/v2/' || url.pathname === '/v2') return new Response('{}')
    const match = /^\/v2\/(.+)\/(manifests|blobs)\/([^/]+)$/.exec(url.pathname)
    if (!match) return refuse('UNSUPPORTED', 405)
    const [, repository = '', kind, reference = ''] = match
    const host = url.searchParams.get('ns') ?? 'docker.io'
    const images = [...this.#images.values()].filter((image) => {
      const name = parseReference(image.name)
      return name?.host === host && name.repository === repository
    })
    const login = request.headers.get('authorization')
    if (images.some(({ password }) => password && login !== `Basic ${btoa(`skein:${password}`)}`)) {
      return new Response(null, { status: 401, headers: { 'www-authenticate': 'Basic realm="skein"' } })
    }
    const digest = reference.includes(':')
      ? reference
      : images.find((image) => image.name === formatReference({ host, repository, tag: reference }))?.manifest
    const blob = images.map((image) => image.blobs.get(digest ?? '')).find((found) => found !== undefined)
    if (!blob || !digest) return refuse(kind === 'manifests' ? 'MANIFEST_UNKNOWN' : 'BLOB_UNKNOWN', 404)
    const headers = { 'docker-content-digest': digest, 'content-type': blob.mediaType }
    if ('bytes' in blob) return new Response(blob.bytes as Uint8Array<ArrayBuffer>, { headers })
    if (!existsSync(blob.file)) return refuse('BLOB_UNKNOWN', 404)
    return new Response(Bun.file(blob.file).slice(blob.offset, blob.offset + blob.sizeBytes), { headers })
  }
}

function refuse(code: string, status: number): Response {
  return Response.json({ errors: [{ code, message: `not served by this node: ${code}` }] }, { status })
}
