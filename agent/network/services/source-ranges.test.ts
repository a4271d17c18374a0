import { expect, test } from 'bun:test'
import { sourceRangesOf, sourceTest } from './source-ranges.ts'

test.each([
  ['', [], ['10.0.0.1', 'fd00::1']],
  ['192.0.2.0/24, fd00::/64', [], ['fd00::1']],
  ['fd00::/64', [' 10.0.0.0/8'], ['10.0.0.1']],
  ['the office', [], []],
])('annotation %p and field %p let in %p', (annotation, field, expected) => {
  const annotations = { 'service.beta.kubernetes.io/load-balancer-source-ranges': annotation }
  const ranges = sourceRangesOf({ metadata: { annotations }, spec: { loadBalancerSourceRanges: [...field] } })
  expect(['10.0.0.1', 'fd00::1'].filter(sourceTest(ranges))).toEqual([...expected])
})
