import { expect, test } from 'bun:test'
import { type Kept, rateWindowMs, victimOf } from './retention.ts'
import { crashOf } from './test/nodes.ts'

const kept = (keptMs: number, node: string, namespace: string, pod: string): Kept => ({
  keptMs,
  evidence: { ...crashOf(pod, namespace), node },
})

test('the largest node, namespace and workload loses its oldest record', () => {
  const rare = [kept(1, 'a', 'noisy', 'loop'), kept(2, 'b', 'quiet', 'db'), kept(3, 'b', 'noisy', 'db')]
  const loop = [6, 4, 5].map((ms) => kept(ms, 'b', 'noisy', 'loop'))
  const all = [...rare, ...loop]
  expect(victimOf(all, kept(7, 'b', 'quiet', 'db'))).toBe(loop[1]!)
  expect(victimOf(all, kept(2 * rateWindowMs, 'b', 'noisy', 'loop'))).toBe(loop[1]!)
  const tooSoon = kept(7, 'b', 'noisy', 'loop')
  expect(victimOf(all, tooSoon)).toBe(tooSoon)
})
