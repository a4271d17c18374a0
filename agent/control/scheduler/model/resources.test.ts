import { expect, test } from 'bun:test'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { podRequest, requestsLess } from './resources.ts'

const pod = (asks: string, has?: string, reason?: string): Pod => ({
  spec: { containers: [{ name: 'c', resources: { requests: { cpu: asks } } }] },
  status: {
    conditions: reason === undefined ? [] : [{ type: 'PodResizePending', status: 'True', reason }],
    containerStatuses: has === undefined ? [] : [{ name: 'c', allocatedResources: { cpu: has } } as never],
  },
})

test.each<[string, Pod, number]>([
  ['not started yet', pod('1'), 1000],
  ['to grow', pod('2', '1'), 2000],
  ['to shrink, which it has not done yet', pod('1', '2'), 2000],
  ['to grow beyond its node', pod('9', '1', 'Infeasible'), 1000],
  ['to grow once there is room', pod('2', '1', 'Deferred'), 2000],
])('what a pod holds: %s', (_, one, milliCpu) => {
  expect(podRequest(one).amounts.cpu).toBe(milliCpu)
})

test('a pod that has shrunk makes room', () => {
  expect(requestsLess(podRequest(pod('1', '2')), podRequest(pod('1', '1')))).toBe(true)
  expect(requestsLess(podRequest(pod('1', '1')), podRequest(pod('2', '1')))).toBe(false)
})
