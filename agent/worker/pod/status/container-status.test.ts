import { expect, test } from 'bun:test'
import { PodModel, startMs, testPod } from '../test/model.ts'

test('last words stay in the status when a later agent finds their file gone', () => {
  const model = new PodModel(testPod({ restartPolicy: 'Never' }))
  model.settle()
  const [ended] = model.runtime.containers
  Object.assign(ended!, { state: 'exited', exitCode: 0, finishedAtMs: startMs, message: 'saved' })
  model.settle()
  for (const one of model.runtime.containers) one.message = ''
  model.settle()
  expect(model.pod.status!.containerStatuses![0]!.state!.terminated!.message).toBe('saved')
})

test('a huge image name is not repeated in the status', () => {
  const model = new PodModel(testPod({ containers: [{ name: 'c', image: 'x'.repeat(100_000) }] }))
  model.settle()
  expect(model.pod.status!.containerStatuses![0]!.image.length).toBeLessThanOrEqual(1024)
})
