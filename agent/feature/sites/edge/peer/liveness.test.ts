import { expect, test } from 'bun:test'
import { silenceMs } from '../protocol/messages.ts'
import { EdgeLiveness } from './liveness.ts'

test('an edge node is heard with its uplink, until that peer stops reporting it', () => {
  const liveness = new EdgeLiveness()
  const aliveMs = (peers: Record<string, number>) => liveness.alive(new Map(Object.entries(peers))).get('edge')
  liveness.report('one', ['edge'], 0)
  expect(aliveMs({ one: 50_000, two: 90_000 })).toBe(50_000)
  liveness.report('two', ['edge'], 90_000)
  expect(aliveMs({ one: 50_000, two: 90_000 })).toBe(90_000)
  liveness.report('two', [], 200_000)
  expect(aliveMs({ one: 50_000, two: 900_000 })).toBe(200_000 - silenceMs)
})

test('a failed probe counts briefly, and only if no working peer hears the node', () => {
  const liveness = new EdgeLiveness()
  liveness.report('two', ['edge'], 0)
  liveness.report('one', [], 100_000, ['edge'])
  expect(liveness.failed(new Map([['two', 90_000]]), 100_000)).toEqual([])
  expect(liveness.failed(new Map([['two', 0]]), 100_000)).toEqual(['edge'])
  expect(liveness.failed(new Map([['two', 0]]), 120_000)).toEqual([])
})
