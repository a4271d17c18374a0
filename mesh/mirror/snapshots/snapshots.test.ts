import { expect, test } from 'bun:test'
import { Random } from '../../../test/random/random.ts'
import { combinedBytes, fromCombined, piecesOf, toCombined } from './areas.ts'
import { simulate } from './test/simulation.ts'

const firstSeed = Number(process.env.SKEIN_SEED ?? 1)
const seeds = Number(process.env.SKEIN_SEEDS ?? 40)

test('snapshots keep their content through writes, deletions, growth and power cuts', async () => {
  const total: Record<string, number> = { cuts: 0, refusals: 0, transfers: 0 }
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const counts = await simulate(seed).catch((error) => Promise.reject(new Error(`seed ${seed}`, { cause: error })))
    for (const [name, count] of Object.entries(counts)) total[name]! += count
  }
  expect(Math.min(...Object.values(total))).toBeGreaterThan(0)
}, 600_000)

test('the pieces of a combined range cover it, and growth moves nothing', () => {
  const random = new Random(1)
  for (let round = 0; round < 500; round++) {
    const range = { offset: random.below(40) * 2 ** 27 + random.below(3), length: 1 + random.below(20) * 2 ** 27 }
    let end = range.offset
    for (const { area, offset, length, skipped } of piecesOf(range)) {
      expect([toCombined(area, offset), range.offset + skipped]).toEqual([end, end])
      end += length
      expect(toCombined(area, offset + length - 1)).toBe(end - 1)
    }
    expect(end).toBe(range.offset + range.length)
    expect(fromCombined('image', combinedBytes(range.length))).toBe(range.length)
    expect(fromCombined('store', combinedBytes(range.length))).toBeGreaterThanOrEqual(3 * range.length)
  }
})
