import { afterEach, beforeEach } from 'bun:test'
import { CopyScene, type SceneNode } from './copy-scene.ts'

/** The running test's scene, and its first two nodes. */
export let scene: CopyScene
export let s1: SceneNode
export let s2: SceneNode

/** Gives each test of the calling file a new scene. */
export function startSceneForEachTest(): void {
  beforeEach(() => {
    scene = new CopyScene()
    ;[s1, s2] = scene.nodes
    return scene.start()
  })
  afterEach(() => scene.close())
}
