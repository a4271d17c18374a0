import { closeSync, constants, mkdirSync, openSync } from 'node:fs'
import { Code } from '@connectrpc/connect'
import { KeyedMutex } from '../../../mesh/concurrency/keyed-mutex.ts'
import { bindTree, mount, mountFlags, oPath } from '../host/mount.ts'
import { containerdHeaders, isCode, isNotFound, type RuntimeConnection } from '../runtime/connection.ts'
import type { Mount } from '../runtime/generated/github.com/containerd/containerd/api/types/mount_pb.ts'

const call = { headers: containerdHeaders, timeoutMs: 60_000 }
/** mount(2) takes a page of options. */
const maxOptionBytes = 4000

export interface Layer {
  /** The digest of the uncompressed layer (diff ID), the same on every node. */
  digest: string
  folder: string
}

/** Mounts images as directories. The CRI of containerd 1.7 has no image volumes, so snapshots are mounted directly. */
export class ImageMounts {
  readonly #connection: RuntimeConnection
  readonly #snapshotter: string
  readonly #turns = new KeyedMutex()

  /** @param snapshotter in which the runtime unpacks images */
  constructor(connection: RuntimeConnection, snapshotter: string) {
    this.#connection = connection
    this.#snapshotter = snapshotter
  }

  /**
   * Mounts a present image read-only.
   * @param key identifies the snapshot for `release`; the same key reuses the same snapshot
   */
  async mount(imageRef: string, key: string, target: string): Promise<void> {
    const { parent } = await this.#describe(imageRef)
    // Created first, because the directory is the record of what must be released.
    mkdirSync(target, { recursive: true })
    const [first] = await this.#view(key, parent)
    if (!first) throw new Error(`the container runtime reports no files for the image ${imageRef}`)
    if (first.type === 'overlay') mountLayers(first, target)
    else bindTree(first.source, target, { isReadOnly: true })
  }

  /** Removes the snapshot once it is unmounted. A missing snapshot is not an error. */
  async release(key: string): Promise<void> {
    try {
      await this.#connection.snapshots.remove({ snapshotter: this.#snapshotter, key }, call)
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
  }

  /** The digests of an image's layers, the lowest first. */
  async digestsOf(image: string): Promise<string[]> {
    return (await this.#describe(image)).digests
  }

  /**
   * The image's layers; requires overlayfs, where each layer has a directory.
   * @param key a fixed name for a temporary snapshot, so that one left by a killed agent does not pin layers forever
   */
  async layersOf(image: string, key = 'skein-layers'): Promise<Layer[]> {
    const { parent, digests } = await this.#describe(image)
    return this.#turns.run(key, async () => {
      await this.release(key)
      const [first] = await this.#view(key, parent)
      await this.release(key)
      const lower = first?.options.find((option) => option.startsWith('lowerdir='))
      const folders = lower?.slice('lowerdir='.length).split(':').reverse() ?? (first ? [first.source] : [])
      if (folders.length !== digests.length)
        throw new Error(`the layers of the image ${image} are not stored in separate directories`)
      return digests.map((digest, index) => ({ digest, folder: folders[index]! }))
    })
  }

  async #describe(image: string): Promise<{ parent: string; digests: string[] }> {
    const { info } = await this.#connection.images.imageStatus({ image: { image }, verbose: true }, call)
    const { chainID, imageSpec } = JSON.parse(info.info ?? '{}') as {
      chainID?: string
      imageSpec?: { rootfs: { diff_ids: string[] } }
    }
    if (chainID === undefined) throw new Error(`the container runtime does not have the image ${image} any more`)
    return { parent: chainID, digests: imageSpec?.rootfs.diff_ids ?? [] }
  }

  async #view(key: string, parent: string): Promise<Mount[]> {
    const { snapshots } = this.#connection
    const snapshotter = this.#snapshotter
    // Without this label containerd would garbage-collect the snapshot.
    const labels = { 'containerd.io/gc.root': new Date().toISOString() }
    try {
      return (await snapshots.view({ snapshotter, key, parent, labels }, call)).mounts
    } catch (error) {
      // Made before the agent was killed.
      if (!isCode(error, Code.AlreadyExists)) throw error
      return (await snapshots.mounts({ snapshotter, key }, call)).mounts
    }
  }
}

function mountLayers({ options }: Mount, target: string): void {
  const { readOnly, noSuid, noDev } = mountFlags
  const flags = readOnly | noSuid | noDev
  const data = options.join(',')
  if (data.length <= maxOptionBytes) {
    mount('overlay', target, 'overlay', flags, data)
    return
  }
  // With many layers, the directories are given short names that the kernel resolves during the mount.
  const places: number[] = []
  const shortened = (folder: string) => {
    const place = openSync(folder, oPath | constants.O_DIRECTORY)
    places.push(place)
    return `/proc/self/fd/${place}`
  }
  try {
    const short = options.map((option) => {
      const folders = /^lowerdir=(.*)$/s.exec(option)?.[1]
      return folders === undefined ? option : `lowerdir=${folders.split(':').map(shortened).join(':')}`
    })
    mount('overlay', target, 'overlay', flags, short.join(','))
  } finally {
    for (const place of places) closeSync(place)
  }
}
