import type { Scenes } from '../play.ts'
import { evictionScenes, nodeScenes } from './eviction.ts'
import { hookScenes } from './hooks.ts'
import { imageScenes } from './images.ts'
import { probeScenes } from './probes.ts'
import { slowStartScenes, startScenes } from './starts.ts'
import { stopScenes } from './stops.ts'
import { volumeScenes } from './volumes.ts'

export const quickScenes: Scenes = {
  ...stopScenes,
  ...probeScenes,
  ...hookScenes,
  ...startScenes,
  ...volumeScenes,
  ...imageScenes,
}

/** In groups whose scenes can share the node. */
export const allScenes: Scenes[] = [
  { ...evictionScenes, ...slowStartScenes, ...quickScenes },
  ...Object.entries(nodeScenes).map(([title, scene]) => ({ [title]: scene })),
]
