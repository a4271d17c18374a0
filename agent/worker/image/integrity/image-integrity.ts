import { join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { PodStreams } from '../../../../api/server/pod/pod-streams.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Warning } from '../../../framework/warning.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import type { Image } from '../../runtime/generated/cri/api_pb.ts'
import type { ImageMounts, Layer } from '../image-mounts.ts'
import type { LayerFile } from './layer-task.ts'
import { LayerLists, replaceFile } from './layers.ts'
import { imageDamaged } from './warnings.ts'

/**
 * The URL path, followed by `LAYER/HASH`, at which nodes fetch image files from each other. The API does not serve it.
 */
export const imageFilePath = 'skein/image-file/'

/** A program that fails for reasons of its own has its image read this seldom. */
const compareIntervalMs = 6 * 3600_000
const fetchTimeoutMs = 30 * 60_000

interface Known {
  name: string
  digests: string[]
  layers?: Layer[]
  comparedMs?: number
  damage: { layer: Layer; file: LayerFile }[]
}

export interface IntegrityOptions {
  client: Client
  nodeName: string
  clock: Clock
  log: Logger
  dataDirectory: string
  /** Fetches a path from another node's worker. If absent, damaged files are not repaired from other nodes. */
  pageOfNode?: PodStreams['nodePage']
  /** No other node has repaired this image. */
  unrepaired?(id: string): void
  mounts: ImageMounts
  signal: AbortSignal
}

/**
 * Records file hashes of new images, verifies the images of failing containers, and repairs damaged files from other
 * nodes.
 */
export class ImageIntegrity {
  readonly #options: IntegrityOptions
  readonly #lists: LayerLists
  /** By id. */
  readonly #known = new Map<string, Known>()

  constructor(options: IntegrityOptions) {
    this.#options = options
    this.#lists = new LayerLists(join(options.dataDirectory, 'image-layers'), options.signal)
  }

  get warnings(): Warning[] {
    return [...this.#known.values()].filter(({ damage }) => damage.length > 0).map(({ name }) => imageDamaged(name))
  }

  isDamaged(id: string): boolean {
    return Boolean(this.#known.get(id)?.damage.length)
  }

  /** The same image may come again, into other folders. */
  forget(id: string): void {
    this.#known.delete(id)
  }

  /** One call at a time. @param suspects ids of the images whose containers have failed */
  async look(images: readonly Image[], suspects: ReadonlySet<string>): Promise<void> {
    const { mounts, log, signal } = this.#options
    for (const id of this.#known.keys()) if (!images.some((image) => image.id === id)) this.forget(id)
    for (const { id, repoTags, repoDigests } of images) {
      if (this.#known.has(id)) continue
      this.#known.set(id, {
        name: repoTags[0] ?? repoDigests[0] ?? id,
        digests: await mounts.digestsOf(id),
        damage: [],
      })
    }
    this.#lists.keepOnly([...this.#known.values()].flatMap(({ digests }) => digests))
    for (const [id, known] of this.#known) {
      try {
        if (!known.digests.every((digest) => this.#lists.has(digest))) {
          for (const layer of await this.#layersOf(id, known)) await this.#lists.make(layer)
        }
        if (suspects.has(id)) await this.#compare(id, known)
        if (known.damage.length > 0) await this.#mend(known)
        if (known.damage.length > 0) this.#options.unrepaired?.(id)
      } catch (error) {
        signal.throwIfAborted()
        log.debug('failed to verify the files of an image', { image: known.name, error: runtimeMessage(error) })
      }
    }
  }

  /** For another node. Only what a list names is given. */
  async file(page: string): Promise<ReadableStream<Uint8Array>> {
    const [digest = '', hash = ''] = page.slice(imageFilePath.length).split('/')
    const image = [...this.#known].find(([, { digests }]) => digests.includes(digest))
    const layer = image && (await this.#layersOf(...image)).find((one) => one.digest === digest)
    const file = layer && (await this.#lists.find(digest, hash))
    if (!file) throw new Error('this node has no such image file')
    return Bun.file(join(layer.folder, file.path)).stream()
  }

  async #layersOf(id: string, known: Known): Promise<Layer[]> {
    known.layers ??= await this.#options.mounts.layersOf(id)
    return known.layers
  }

  async #compare(id: string, known: Known): Promise<void> {
    const { clock, log } = this.#options
    if (known.comparedMs !== undefined && clock.monotonicMs() - known.comparedMs < compareIntervalMs) return
    known.comparedMs = clock.monotonicMs()
    // Somebody may have removed and pulled it by hand.
    known.layers = undefined
    const damage: Known['damage'] = []
    for (const layer of await this.#layersOf(id, known)) {
      for (const file of await this.#lists.damaged(layer)) damage.push({ layer, file })
    }
    known.damage = damage
    if (damage[0])
      log.error('image is damaged', { image: known.name, files: damage.length, first: damage[0].file.path })
  }

  async #mend(known: Known): Promise<void> {
    const { client, nodeName, pageOfNode, log } = this.#options
    if (pageOfNode === undefined) return
    const { items } = await client.resource(nodes).list({ resourceVersion: '0' })
    for (const from of items.map(({ metadata }) => metadata!.name!).filter((name) => name !== nodeName)) {
      try {
        for (; known.damage.length > 0; known.damage.pop()) {
          const { layer, file } = known.damage.at(-1)!
          const content = await pageOfNode(from, `${imageFilePath}${layer.digest}/${file.hash}`)
          const signal = AbortSignal.any([this.#options.signal, AbortSignal.timeout(fetchTimeoutMs)])
          await replaceFile(layer.folder, file, content.pipeThrough(new TransformStream(), { signal }))
        }
        log.warn('damaged image repaired from another node', { image: known.name, from })
        return
      } catch (error) {
        log.debug('failed to repair an image', { image: known.name, from, error: runtimeMessage(error) })
      }
    }
  }
}
