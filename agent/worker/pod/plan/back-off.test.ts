import { expect, test } from 'bun:test'
import { PodModel, testPod } from '../test/model.ts'

/** Its container has ended for the seventh time, and the worker has just started. */
function oftenRestarted(): PodModel {
  const model = new PodModel(testPod({}))
  model.settle()
  model.runtime.containers[0]!.attempt = 6
  model.end('a', 255)
  model.restartWorker()
  return model
}

test('a restart of the agent keeps the back-off', () => {
  const model = oftenRestarted()
  model.settle()
  expect(model.wakeAtMs()).toBe(model.nowMs + 300_000)
})

test('after a boot, a container starts at once, and its back-off begins anew', () => {
  const model = oftenRestarted()
  model.runtime.sandboxes[0]!.ready = false
  expect(model.settle()).toContain('start a/7')
  model.end('a', 1)
  expect(model.wakeAtMs()).toBe(model.nowMs + 10_000)
})
