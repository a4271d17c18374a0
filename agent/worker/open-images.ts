import { Images } from './image/images.ts'
import { PullPacing } from './image/proxy/pull-pacing.ts'
import type { SharedImages } from './image/pull-request.ts'
import { ImageSharing } from './image/sharing/image-sharing.ts'
import type { OpenRuntime } from './runtime/open-runtime.ts'
import type { WorkerOptions } from './worker-options.ts'

/** Sharing and the download limit need the embedded containerd. */
export function openImages(runtime: OpenRuntime, options: WorkerOptions, onAdded: () => void): Images {
  const { connection, registry, containerd, facts, toolsImage } = runtime
  const { imagePeers: peers, runPull, bulk, clock, log } = options
  const pacing = containerd && bulk && new PullPacing(containerd, bulk, log)
  const transfers = { runPull, bulk, pacing, toolsImage, onAdded }
  if (!containerd || !peers) return new Images(connection, registry, clock, log, transfers)
  const state = new ImageSharing({ ...options, peers, connection, snapshotter: facts.snapshotter })
  options.offerImages?.(state)
  const sharing: SharedImages = {
    pull: async (request) => new (await import('./image/sharing/shared-pull.ts')).SharedPull(state, request).run(),
    imported: (image, isReload) => state.imported(image, isReload),
    discardLayers: () => state.discardLayers(),
  }
  return new Images(connection, registry, clock, log, { ...transfers, sharing })
}
