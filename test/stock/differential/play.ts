import { events, namespaces, pods } from '../../../api/schema/generated/resources.ts'
import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import type { Facts } from './facts.ts'
import { SceneNode } from './scene-node.ts'
import { type Scene, Stage } from './stage.ts'

export type Scenes = Record<string, Scene>
export type Results = Record<string, Facts>

/** Scenes mostly wait. The limit keeps each wait short on a busy machine. */
const concurrentScenes = 24

/** Plays the groups one after the other, and the scenes of each group concurrently. */
export async function play(
  groups: Scenes[],
  options: { kubelet?: string; expected?: Results; quietMs?: number },
): Promise<Results> {
  const node = new SceneNode(options.kubelet)
  const stages = new Map<string, Stage>()
  const results: Results = {}
  const watching = new AbortController()
  const semaphore = new Semaphore(concurrentScenes)
  const playScene = async (title: string, scene: Scene): Promise<void> => {
    const namespace = `scene-${1000 + stages.size}`
    using stage = new Stage(node, namespace, { ...options, expected: options.expected?.[title] })
    stages.set(namespace, stage)
    await node.client.resource(namespaces).create({ metadata: { name: namespace } })
    await scene(stage).catch((error: Error) => {
      stage.facts.error = error.message
    })
    results[title] = stage.facts
    for (const name of stage.history.keys()) {
      // The pod may be gone already.
      await stage.pods.delete(name, { gracePeriodSeconds: 1 }).catch(() => {})
    }
  }
  await node.start()
  const watches = Promise.allSettled([
    followPods(node, stages, watching.signal),
    followEvents(node, stages, watching.signal),
  ])
  try {
    for (const group of groups)
      await Promise.all(Object.entries(group).map(([title, scene]) => semaphore.run(() => playScene(title, scene))))
  } finally {
    watching.abort()
    await watches
    await node.remove()
  }
  return Object.fromEntries(groups.flatMap(Object.keys).map((title) => [title, results[title]!]))
}

async function followPods({ client }: SceneNode, stages: Map<string, Stage>, signal: AbortSignal): Promise<void> {
  for await (const change of client.resource(pods).watch({ signal })) {
    if (change.type === 'BOOKMARK') continue
    const { type, object } = change
    const { namespace = '', name = '' } = object.metadata!
    const { history, gone } = stages.get(namespace)!
    history.set(name, [...(history.get(name) ?? []), object])
    if (type === 'DELETED') gone.add(name)
  }
}

async function followEvents({ client }: SceneNode, stages: Map<string, Stage>, signal: AbortSignal): Promise<void> {
  for await (const change of client.resource(events).watch({ signal })) {
    if (change.type !== 'BOOKMARK') stages.get(change.object.metadata.namespace!)?.events.push(change.object)
  }
}
