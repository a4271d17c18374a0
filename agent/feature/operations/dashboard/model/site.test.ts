import { expect, test } from 'bun:test'
import type { MeshLink } from './protocol.ts'
import { rolloutInSite, uplinksOf } from './site.ts'

const ready = { Status: 'Running', Ready: '2/2' }
const starting = { Status: 'Running', Ready: '1/2' }
const stranded = { Status: 'NodeNotReady', Ready: '2/2' }

test.each([
  ['short', 'ready', [ready]],
  ['short', 'short', [ready, starting]],
  ['ready', 'down', [stranded]],
  ['rolling', 'rolling', [starting]],
  ['failed', 'failed', [starting]],
] as const)('a workload that is %s in the cluster can be %s in a site', (state, expected, pods) => {
  expect(rolloutInSite({ state, wanted: 9, ready: 5, updated: 9 }, pods).state).toBe(expected)
})

test('the uplinks of a site exclude its local links and the links of other sites', () => {
  const links = ['ab', 'bc', 'cd', 'ad'].map((ends): MeshLink => ({ from: ends[0]!, to: ends[1]!, way: 'direct' }))
  expect(uplinksOf(links, ['b', 'c']).map(({ from, to }) => from + to)).toEqual(['ab', 'cd'])
})
