import { parseReference } from '../../oci/reference.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import { repositoryOf } from '../pull-access.ts'
import {
  DigestMismatchError,
  isOutage,
  OutsideHoursError,
  RegistryOutageError,
  registryStatus,
} from '../pull-errors.ts'
import { sourceLabelOf } from '../pull-progress.ts'
import type { PulledImage, PullRequest } from '../pull-request.ts'
import type { ImageSharing } from './image-sharing.ts'
import { type ImageDocument, ownArchitecture, type ResolvedImage, resolveImage } from './manifests.ts'
import { findPeerImages, type PeerImage, type PeerSearch } from './peer-images.ts'
import { type Descriptor, followBlob, grantOf, type Holding, publicGrant, type SharedImage } from './peers.ts'
import { SiteDownload } from './site-download.ts'

type Search = Pick<PeerSearch, 'isOutage' | 'includesOtherSites'>

/** One pull: from neighbours, then from the registry, then from other sites. */
export class SharedPull {
  readonly #sharing: ImageSharing
  readonly #request: PullRequest
  readonly #grant: string
  /** Layers of which some bytes came from another node. */
  readonly #copied = new Set<string>()
  /** Once the registry has resolved the name, no other image will do. */
  #resolved: ResolvedImage | undefined
  #peerProblem = ''
  #lastCopyError: string | undefined

  constructor(sharing: ImageSharing, request: PullRequest) {
    this.#sharing = sharing
    this.#request = request
    this.#grant = grantOf(sharing.catalogue.salt, request.credentials)
  }

  async run(): Promise<PulledImage> {
    const { name, checksTag, signal } = this.#request
    const inSite = await this.#find({ isOutage: true, includesOtherSites: false })
    const imported = !checksTag && (await this.#fromCopies(inSite.filter(({ isImported }) => isImported)))
    if (imported) return imported
    // No registry has this name, and looking for one can take most of a minute.
    const isImportName = !checksTag && name.startsWith('skein.local/')
    const remote = isImportName && (await this.#fromPeers({ isOutage: false, includesOtherSites: true }))
    if (remote) return remote
    await this.#copyManifests(inSite.find(({ isImported }) => !isImported))
    try {
      return { id: await this.#sharing.local.withLease((lease) => this.#fromRegistry(lease)) }
    } catch (error) {
      signal.throwIfAborted()
      if (error instanceof OutsideHoursError) throw error
      const search = { isOutage: isOutage(error as Error), includesOtherSites: false }
      const nearby = search.isOutage && !checksTag && (await this.#fromPeers(search))
      const pulled = nearby || (await this.#fromPeers({ ...search, includesOtherSites: true }))
      const knowsNoImage = search.isOutage && this.#resolved === undefined && this.#peerProblem === ''
      if (!pulled) throw new (knowsNoImage ? RegistryOutageError : Error)(runtimeMessage(error) + this.#peerProblem)
      if (!pulled.isImported) this.#sharing.outagePullCount++
      const isExact = this.#resolved !== undefined || name.includes('@')
      // Imported images usually have a name that no registry serves.
      const isExpected = pulled.isImported && !(search.isOutage && registryStatus(error as Error))
      if (isExact || isExpected) return pulled
      return { ...pulled, fallbackReason: runtimeMessage(error), isRateLimited: registryStatus(error as Error) === 429 }
    }
  }

  /**
   * containerd resolves a tag with a HEAD request, and then downloads only the manifests that it lacks. Docker Hub
   * counts those downloads as pulls.
   */
  async #copyManifests(found: PeerImage | undefined): Promise<void> {
    // The registry supplies whatever does not arrive.
    if (found) await resolveImage(found.root, (blob) => this.#loadDocument(blob, found.nodes)).catch(() => {})
  }

  async #fromRegistry(lease: string): Promise<string> {
    const { name, credentials, signal, useUplink, pullFromRegistry } = this.#request
    const { local, options } = this.#sharing
    await this.#request.awaitRegistry()
    this.#resolved = await local.resolve(name, credentials, lease, signal)
    if (this.#resolved === undefined) {
      useUplink()
      return pullFromRegistry()
    }
    const origin = { grants: [this.#grant], isImported: false, resolvedMs: options.clock.nowMs() }
    return this.#acquire(this.#resolved, origin, async () => {
      for (let retries = this.#copied.size; ; retries--) {
        try {
          return await pullFromRegistry()
        } catch (error) {
          // The beginning of the discarded layer may have come from a faulty neighbour.
          if (!(error instanceof DigestMismatchError) || retries === 0) throw error
        }
      }
    })
  }

  #find(search: Search): Promise<PeerImage[]> {
    const { name, credentials } = this.#request
    return findPeerImages(this.#sharing, { ...search, name, credentials })
  }

  async #fromPeers(search: Search): Promise<PulledImage | undefined> {
    return this.#fromCopies(await this.#find(search))
  }

  async #fromCopies(copies: readonly PeerImage[]): Promise<PulledImage | undefined> {
    const { signal } = this.#request
    for (const found of copies) {
      if (this.#resolved && this.#resolved.root.digest !== found.root.digest) continue
      let image: ResolvedImage | undefined
      this.#lastCopyError = undefined
      try {
        const candidate = await resolveImage(found.root, (blob) => this.#loadDocument(blob, found.nodes))
        const architecture = candidate.architecture || ownArchitecture
        if (architecture !== ownArchitecture) throw new Error(`it is for ${architecture}, not ${ownArchitecture}`)
        image = candidate
        return { id: await this.#copyImage(image, found), isImported: found.isImported }
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof OutsideHoursError) throw error
        this.#peerProblem = `; the copy on ${found.nodes[0] ?? 'this node'} cannot be used: ${runtimeMessage(error)}`
        // An interrupted transfer resumes later, and is no reason to run an older image.
        if (image) return undefined
      }
    }
    return undefined
  }

  #copyImage(image: ResolvedImage, { grants, isImported, resolvedMs, remoteNodes }: PeerImage): Promise<string> {
    const origin = { grants: [grants.includes(publicGrant) ? publicGrant : this.#grant], isImported, resolvedMs }
    return this.#acquire(image, origin, async (download) => {
      await download.copyFrom(remoteNodes)
      if (!download.isComplete) throw new Error(this.#lastCopyError ?? 'some of its layers did not arrive')
      const { digest, mediaType } = image.root
      const bytes = Buffer.concat(await Array.fromAsync(this.#sharing.store.read(digest, 0)))
      const blobs = new Map([[digest, { mediaType, bytes }]])
      return this.#request.unpack({ name: this.#request.name, manifest: digest, blobs })
    })
  }

  /** Takes what the neighbours have. `finish` gets the remaining layers and creates the image. */
  async #acquire(
    image: ResolvedImage,
    origin: Omit<SharedImage, 'name' | 'root'>,
    finish: (download: SiteDownload) => Promise<string>,
  ): Promise<string> {
    const { local, store, catalogue, options } = this.#sharing
    const { name, credentials, signal, useUplink } = this.#request
    const missing = await local.missingLayers(image)
    const digestsOf = (layers: Descriptor[]) => layers.map(({ digest }) => digest)
    const holding: Holding = { repository: repositoryOf(name), grants: origin.grants, digests: digestsOf(missing) }
    const copy = (node: string, layer: Descriptor) => this.#copy(node, layer, this.#request.isBackground)
    const download = new SiteDownload(missing, { ...options, store, holding, credentials, signal, copy })
    return this.#sharing.offering(holding, async () => {
      await download.followNeighbours()
      if (!download.isComplete) useUplink()
      const id = (await local.isCurrent(name, image)) ? image.id : await finish(download)
      // The tag may have moved during the download.
      if (id === image.id) await catalogue.add({ ...origin, name, root: image.root, digests: digestsOf(image.layers) })
      return id
    })
  }

  async #loadDocument(blob: Descriptor, nodes: readonly string[]): Promise<ImageDocument> {
    const { store } = this.#sharing
    // A failure is logged, and the next node is tried.
    for (const node of nodes) if (!(await store.has(blob.digest))) await this.#copy(node, blob).catch(() => {})
    if (!(await store.has(blob.digest))) throw new Error(`no node sent its manifest for linux/${ownArchitecture}`)
    return store.readJson(blob.digest)
  }

  /** Manifests are never background transfers: they are needed to decide whether the pull must wait. */
  async #copy(node: string, blob: Descriptor, isBackground = false): Promise<void> {
    const { store, damage, options } = this.#sharing
    const { name: image, headers, signal } = this.#request
    const source = (offset: number) =>
      followBlob(options.peers, node, { digest: blob.digest, offset, isBackground }, blob.size, signal)
    const { host, repository } = parseReference(image)!
    this.#copied.add(blob.digest)
    try {
      await store.append(blob, source, { headers, labels: { [sourceLabelOf(host)]: repository } })
    } catch (error) {
      if (error instanceof DigestMismatchError) damage.set(node, { image, atMs: options.clock.monotonicMs() })
      this.#lastCopyError = runtimeMessage(error)
      options.log.info('a blob was not copied from another node', { image, from: node, error: runtimeMessage(error) })
      throw error
    }
  }
}
