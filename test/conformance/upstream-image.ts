import { parseReference } from '../../agent/worker/oci/reference.ts'
import type { Blob, ServedImage } from '../../agent/worker/oci/registry.ts'
import { sha256 } from '../../scripts/debian/fetch.ts'

interface Descriptor {
  digest: string
  platform?: { os: string; architecture: string }
}

const accept = [
  'oci.image.index.v1',
  'oci.image.manifest.v1',
  'docker.distribution.manifest.list.v2',
  'docker.distribution.manifest.v2',
]
  .map((type) => `application/vnd.${type}+json`)
  .join(', ')

/** Downloads an image for this machine's architecture from the registry at the URL `origin`, which must need no login. */
export async function downloadImage(origin: string, name: string): Promise<ServedImage> {
  const { repository, tag } = parseReference(name)!
  const get = async (kind: 'manifests' | 'blobs', reference: string) => {
    const url = `${origin}/v2/${repository}/${kind}/${reference}`
    const response = await fetch(url, {
      headers: { accept },
      signal: AbortSignal.timeout(kind === 'blobs' ? 600_000 : 20_000),
    })
    if (!response.ok) throw new Error(`${url} responded with ${response.status}`)
    const bytes = Buffer.from(await response.arrayBuffer())
    const digest = `sha256:${sha256(bytes)}`
    if (reference !== tag && digest !== reference) throw new Error(`${url} has another digest`)
    return { bytes, digest, mediaType: response.headers.get('content-type') ?? '' }
  }
  let manifest = await get('manifests', tag!)
  const { manifests } = JSON.parse(manifest.bytes.toString()) as { manifests?: Descriptor[] }
  if (manifests) {
    const architecture = process.arch === 'arm64' ? 'arm64' : 'amd64'
    const own = manifests.find(({ platform }) => platform?.os === 'linux' && platform.architecture === architecture)
    if (!own) throw new Error(`${name} has no image for ${architecture}`)
    manifest = await get('manifests', own.digest)
  }
  const { config, layers } = JSON.parse(manifest.bytes.toString()) as { config: Descriptor; layers: Descriptor[] }
  const blobs = new Map<string, Blob>([[manifest.digest, manifest]])
  for (const { digest } of [config, ...layers]) blobs.set(digest, await get('blobs', digest))
  return { name, manifest: manifest.digest, blobs }
}
