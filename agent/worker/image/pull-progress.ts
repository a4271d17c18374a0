import { sizeText } from '../../../api/schema/size-text.ts'
import { parseReference } from '../oci/reference.ts'
import { containerdHeaders, type RuntimeConnection } from '../runtime/connection.ts'
import type {
  Info,
  Status,
} from '../runtime/generated/github.com/containerd/containerd/api/services/content/v1/content_pb.ts'

/** Progress over an image's layers, in compressed bytes. */
export interface PullProgress {
  receivedBytes: number
  totalBytes: number
}

/** The part of an OCI image manifest that is read here. */
export interface ImageManifest {
  layers?: { digest: string; size: number }[]
}

const callTimeoutMs = 5000
const maxManifestBytes = 4 << 20
/** Lists the repositories that a blob came from. containerd leaves the port out. */
export const sourceLabelOf = (host: string): string => `containerd.io/distribution.source.${host.replace(/:\d+$/, '')}`
/** Only manifests have it. */
const configLabel = 'containerd.io/gc.ref.content.config'

/**
 * Reads a pull's progress from containerd's content store. Undefined before the manifest has arrived, after the last
 * layer, and with other runtimes.
 */
export async function readPullProgress(
  { content }: RuntimeConnection,
  image: string,
): Promise<PullProgress | undefined> {
  const reference = parseReference(image)
  if (!reference) return undefined
  const options = { headers: containerdHeaders, timeoutMs: callTimeoutMs }
  const { statuses } = await content.listStatuses({}, options)
  if (statuses.length === 0) return undefined
  const label = sourceLabelOf(reference.host)
  const infos: Info[] = []
  for await (const { info } of content.list({ filters: [`labels."${label}"`] }, options)) infos.push(...info)
  const complete = new Set(infos.map(({ digest }) => digest))
  for (const { digest, size, labels } of infos) {
    const isManifest = labels[configLabel] !== undefined && size <= maxManifestBytes
    if (!isManifest || !labels[label]?.split(',').includes(reference.repository)) continue
    const parts: Uint8Array[] = []
    for await (const { data } of content.read({ digest }, options)) parts.push(data)
    const manifest = JSON.parse(Buffer.concat(parts).toString('utf8')) as ImageManifest
    const isFetched = manifest.layers?.some((layer) => statuses.some(({ ref }) => ref === layerRef(layer.digest)))
    if (isFetched) return pullProgress(manifest, complete, statuses)
  }
  return undefined
}

const layerRef = (digest: string) => `layer-${digest}`

/** Computes the progress from the manifest, the completed digests and the active downloads. Pure. */
export function pullProgress(
  { layers = [] }: ImageManifest,
  complete: ReadonlySet<string>,
  onTheirWay: readonly Pick<Status, 'ref' | 'offset'>[],
): PullProgress {
  let [receivedBytes, totalBytes] = [0, 0]
  for (const { digest, size } of layers) {
    totalBytes += size
    if (complete.has(digest)) receivedBytes += size
    else receivedBytes += Number(onTheirWay.find(({ ref }) => ref === layerRef(digest))?.offset ?? 0n)
  }
  return { receivedBytes, totalBytes }
}

/** `12.3 MB of 120.4 MB`. */
export function progressText({ receivedBytes, totalBytes }: PullProgress): string {
  return `${sizeText(receivedBytes)} of ${sizeText(totalBytes)}`
}
