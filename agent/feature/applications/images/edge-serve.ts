import { siteOf } from '../../../../api/object/site.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { nodes, pods, secrets } from '../../../../api/schema/generated/resources.ts'
import type { Node, Pod, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import { linkedMembers, type Peers } from '../../../framework/peer-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import { repositoryOf } from '../../../worker/image/pull-access.ts'
import type { CatalogueEntry } from '../../../worker/image/sharing/catalogue.ts'
import type { ImageSharing } from '../../../worker/image/sharing/image-sharing.ts'
import { resolveImage } from '../../../worker/image/sharing/manifests.ts'
import type { BlobRequest } from '../../../worker/image/sharing/peers.ts'
import { type ImageUse, imageUses, isNamed, permittedEntries } from './edge-access.ts'
import { holdersAmong } from './mesh-peers.ts'
import { edgeCalls } from './peer-rpc.ts'

export interface EdgeImageSources {
  peers: Peers
  bulkTunnels: Tunnels
  view(): ClusterView
  /** Throws for a node that is not a member. */
  edgeName(key: PeerKey): string
  shared(): ImageSharing
  send(request: BlobRequest, edge: PeerKey): AsyncIterable<Uint8Array>
}

const queryField = field.object({
  name: field.optional(field.string),
  digests: field.optional(field.array(field.string)),
})
const refusal = 'an edge node gets only the images of its own pods'

/** Authorizes each call anew, by the pods that are bound to the caller. */
export function serveEdgeNodes({ peers, bulkTunnels, view, edgeName, shared, send }: EdgeImageSources): void {
  /** Refuses a foreign name. The caller would remember an empty response, although this peer may only be lagging. */
  const usesOf = (edge: PeerKey, image?: string): ImageUse[] => {
    const secretOf = (namespace: string, name: string) =>
      view().get(secrets, namespace, name)?.object as Secret | undefined
    const uses = imageUses(edgeName(edge), view().list(pods) as unknown as Pod[], secretOf)
    if (image !== undefined && !uses.some(({ name }) => name === image)) throw new Error(refusal)
    return uses
  }
  const permitted = async (uses: ImageUse[]) =>
    permittedEntries(await shared().catalogue.list(), shared().catalogue.salt, uses)

  edgeCalls.holders.serve(peers.tunnels, async (request, edge) => {
    usesOf(edge, field.string(request.name, 'name'))
    const nodeOf = (name: string) => view().get(nodes, '', name)?.object as Node | undefined
    const site = siteOf(nodeOf(edgeName(edge)))
    const others = linkedMembers(peers).map(({ name }) => ({
      name,
      node: nodeOf(name),
      isNeighbour: site !== undefined && siteOf(nodeOf(name)) === site,
    }))
    return holdersAmong(others, request.name)
  })

  edgeCalls.query.serve(peers.tunnels, async (request, edge) => {
    const query = queryField(request, '')
    const [entries, wanted] = [await permitted(usesOf(edge, query.name)), new Set(query.digests)]
    const holdings = entries
      .map(({ name, grants, digests }) => ({
        repository: repositoryOf(name),
        grants,
        digests: digests.filter((one) => wanted.has(one)),
      }))
      .filter(({ digests }) => digests.length > 0)
    const sizes: Record<string, number> = {}
    for (const digest of holdings.flatMap(({ digests }) => digests))
      sizes[digest] ??= await shared().store.sizeOf(digest)
    const images = entries.filter((entry) => isNamed(entry, query.name)).map(({ digests: _, ...image }) => image)
    return { salt: shared().catalogue.salt, images, holdings, sizes }
  })

  edgeCalls.blob.serveBytes(bulkTunnels, async function* (request, edge) {
    if (!Number.isSafeInteger(request.offset) || request.offset < 0)
      throw new Error('the offset must be a whole number from 0')
    if (!(await containsBlob(await permitted(usesOf(edge)), request.digest, shared()))) throw new Error(refusal)
    yield* send(request, edge)
  })
}

/** Follows only the manifests that this node pulled. An index may name a foreign manifest for another architecture. */
async function containsBlob(entries: CatalogueEntry[], digest: string, { store }: ImageSharing): Promise<boolean> {
  const blobs = new Set(entries.flatMap(({ digests }) => digests))
  for (const { root } of entries) {
    if (blobs.has(digest)) break
    await resolveImage(root, (document) => {
      blobs.add(document.digest)
      return store.readJson(document.digest)
    }).catch(() => {
      // An incomplete image must not block the others.
    })
  }
  return blobs.has(digest)
}
