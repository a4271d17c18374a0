import { expect, test } from 'bun:test'
import { electionsOnLossyLine, electionsUnderLoad, failoverMs } from './scenarios.ts'

const seeds = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1)
const nightMs = 8 * 3_600_000

test.each([
  [1, 1000],
  [150, 2000],
])(
  'with three voters and a round trip of %d ms, failover takes under %d ms',
  (roundTripMs, limitMs) => {
    for (const from of ['follower', 'learner'] as const) {
      const times = seeds(200).map((seed) => failoverMs({ seed, roundTripMs }, from, 'write'))
      console.log(`${roundTripMs} ms, from a ${from}: at most ${Math.round(Math.max(...times))} ms`)
      expect(Math.max(...times)).toBeLessThan(limitMs)
    }
  },
  600_000,
)

test.each([20, 600])(
  'no election in a night with one lossy line and a round trip of %d ms',
  (roundTripMs) => {
    for (const whose of ['leader', 'follower'] as const) {
      expect(electionsOnLossyLine({ seed: 2, roundTripMs }, whose, nightMs)).toBe(0)
    }
  },
  600_000,
)

test('no election while all processes stall for up to a second', () => {
  expect(seeds(50).filter((seed) => electionsUnderLoad({ seed, roundTripMs: 1 }, 1000, 60_000) > 0)).toEqual([])
}, 600_000)
