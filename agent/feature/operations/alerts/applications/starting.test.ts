import { expect, test } from 'bun:test'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isStarting } from './starting.ts'

const nowMs = Date.parse('2030-01-01T00:00:00Z')
const ago = (seconds: number): string => new Date(nowMs - 1000 * seconds).toISOString()

function nodeOf(name: string): Node {
  const lastTransitionTime = ago(name === 'up' ? 9000 : 10)
  return {
    status: { conditions: [{ type: 'Ready', status: name === 'down' ? 'Unknown' : 'True', lastTransitionTime }] },
  }
}

const pod = (ageSeconds: number, nodeName?: string, reason?: string, ended?: string): Pod =>
  ({
    metadata: { creationTimestamp: ago(ageSeconds) },
    spec: { nodeName },
    status: { containerStatuses: [{ state: { waiting: { reason } }, lastState: { terminated: { reason: ended } } }] },
  }) as unknown as Pod

test.each<[string, boolean, Pod[]]>([
  ['a new unscheduled pod', true, [pod(10)]],
  ['a pod that stays unscheduled', false, [pod(50)]],
  ['a pod that waits for a new site log', true, [pod(60, 'up', 'WaitingForSiteLog')]],
  ['a pod that waits too long', false, [pod(130, 'up', 'ContainerCreating')]],
  ['a wrong image', false, [pod(5), pod(5, 'up', 'ErrImagePull')]],
  ['a crash', false, [pod(5, 'up', undefined, 'Error')]],
  ['an old pod on a node that has returned', true, [pod(9000, 'returned', undefined, 'Unknown')]],
  ['a new pod on a node that is down', false, [pod(5, 'down')]],
  ['no pod after a minute', false, []],
])('a workload with %s is starting: %p', (_, expected, pods) => {
  expect(isStarting({ metadata: { creationTimestamp: ago(60) } }, pods, nodeOf, nowMs)).toBe(expected)
})
