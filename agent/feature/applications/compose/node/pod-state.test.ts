import { expect, test } from 'bun:test'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { conditions } from '../model/plan.ts'
import { obstacleOf } from './pod-state.ts'

test.each<[string, object, string]>([
  ['Pending', {}, 'wait wait wait'],
  ['Pending', { state: { waiting: { reason: 'ImagePullBackOff' } } }, 'fail fail fail'],
  ['Running', { state: { running: {} } }, 'met wait wait'],
  ['Running', { state: { running: {} }, ready: true }, 'met met wait'],
  ['Running', { lastState: { terminated: { exitCode: 1 } }, restartCount: 1 }, 'wait wait wait'],
  ['Running', { lastState: { terminated: { exitCode: 1 } }, restartCount: 3 }, 'fail fail fail'],
  ['Succeeded', {}, 'met fail met'],
  ['Failed', { state: { terminated: { exitCode: 1 } } }, 'fail fail fail'],
])('a %s pod with %j', (phase, container, expected) => {
  const obstacles = conditions.map((condition) =>
    obstacleOf({ status: { phase, containerStatuses: [container] } } as Pod, condition),
  )
  expect(obstacles.map((one) => (one ? (one.isFinal ? 'fail' : 'wait') : 'met')).join(' ')).toBe(expected)
})
