import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { formatReference, parseReference } from './reference.ts'

/** Content of a digest: bytes at hand, or a part of a file. */
export type Blob = { mediaType: string } & ({ bytes: Uint8Array } | { file: string; offset: number; sizeBytes: number })

export interface ServedImage {
  /** With host, repository and tag. */
  name: string
  /** Digest of its manifest or index. */
  manifest: string
  blobs: Map<string, Blob>
}

/** Where containerd looks how a registry is reached: one folder a host, as its certs.d. */
export interface RegistryDirectories {
  /** People's own settings, and `_default`. */
  configuration: string
  /** Counts before the other; only there while images of a host that has settings are imported. */
  imports: string
}

const hostOf = ({ name }: ServedImage): string => parseReference(name)!.host

/**
 * A read-only OCI registry on loopback (OCI distribution-spec 1.1, the pull part), which containerd asks before any
 * other: images that this process holds are pulled from here, all else from where it is at home. So the pause image
 * and imported archives come in the same way as any other image.
 */
export class ImageRegistry {
  readonly #images = new Map<string, ServedImage>()
  readonly #server: ReturnType<typeof Bun.serve>
  readonly #directories: RegistryDirectories

  /** Tells containerd of itself, which looks there at every pull. */
  constructor(directories: RegistryDirectories) {
    this.#directories = directories
    this.#server = Bun.serve({ hostname: '127.0.0.1', port: 0, fetch: (request) => this.#answer(new URL(request.url)) })
    this.#announce(join(directories.configuration, '_default'))
    mkdirSync(directories.imports, { recursive: true, mode: 0o700 })
    // An agent that was killed while it imported may have left some.
    for (const host of readdirSync(directories.imports)) this.#conceal(host)
  }

  #announce(folder: string): void {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const file = join(folder, 'hosts.toml')
    writeFileSync(
      `${file}.new`,
      `[host."http://127.0.0.1:${this.#server.port}"]\n  capabilities = ["pull", "resolve"]\n`,
    )
    renameSync(`${file}.new`, file)
  }

  serve(image: ServedImage): void {
    this.#images.set(image.name, image)
    const host = hostOf(image)
    // Somebody's own settings for it count instead of `_default`: meanwhile ours go before them.
    const hasOwn = [host, host.replace(/:(\d+)$/, '_$1_')].some((name) =>
      existsSync(join(this.#directories.configuration, name)),
    )
    if (hasOwn) this.#announce(join(this.#directories.imports, host))
  }

  withdraw(name: string): void {
    const image = this.#images.get(name)
    this.#images.delete(name)
    if (image === undefined || [...this.#images.values()].some((other) => hostOf(other) === hostOf(image))) return
    this.#conceal(hostOf(image))
  }

  #conceal(host: string): void {
    const { imports } = this.#directories
    new OwnDirectory(imports).removeSync(join(imports, host))
  }

  async stop(): Promise<void> {
    await this.#server.stop(true)
  }

  #answer(url: URL): Response {
    if (url.pathname === '/v2/' || url.pathname === '/v2') return new Response('{}')
    const match = /^\/v2\/(.+)\/(manifests|blobs)\/([^/]+)$/.exec(url.pathname)
    if (!match) return refuse('UNSUPPORTED', 405)
    const [, repository = '', kind, reference = ''] = match
    const host = url.searchParams.get('ns') ?? 'docker.io'
    const images = [...this.#images.values()].filter((image) => {
      const name = parseReference(image.name)
      return name?.host === host && name.repository === repository
    })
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
