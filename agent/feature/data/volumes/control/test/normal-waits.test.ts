import { afterEach, expect, test } from 'bun:test'
import { volumeSupportAnnotation } from '../../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../../api/schema/generated/resources.ts'
import { VolumeScene } from './scene.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

async function runWithSupport(support: string | null): Promise<void> {
  scene = await VolumeScene.start(['a'])
  await scene.patch(nodes, 'node-0', { metadata: { annotations: { [volumeSupportAnnotation]: support } } })
  await scene.run('copied')
}

test('a pod whose server has not reported its volume support gets a warning only when that takes too long', async () => {
  await runWithSupport(null)
  expect(await scene.events()).toMatch(/WaitingForNode: .*were still preparing/)
  expect(await scene.events()).not.toContain('FailedScheduling')
  await scene.pass(160)
  expect(await scene.events()).toContain('FailedScheduling')
})

test('a pod whose server lacks the support gets a warning at once', async () => {
  await runWithSupport(JSON.stringify({ modes: [], freeBytes: 0 }))
  expect(await scene.events()).toMatch(/FailedScheduling: .*did not support the replicated volume/)
})
