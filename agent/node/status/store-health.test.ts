import { expect, test } from 'bun:test'
import { StoreHealth, type StoreSample } from './store-health.ts'

function after(looks: number, look: (count: number) => Partial<StoreSample>): string[] {
  const health = new StoreHealth()
  for (let count = 0; count < looks; count++)
    health.note({ error: undefined, revision: 5, commit: 9, applied: 9, ...look(count) })
  return health.warnings.map(({ text }) => text)
}

test('a store that cannot be read has stopped', () => {
  expect(after(1, () => ({ error: 'its state differs' }))).toEqual(['the store of this node has stopped'])
})

test('one that stays behind without moving is stuck; one that is idle or catches up is not', () => {
  expect(after(100, () => ({ commit: 10 }))).toEqual([expect.stringContaining('no longer applies')])
  expect(after(5, () => ({ commit: 10 }))).toEqual([])
  expect(after(100, () => ({}))).toEqual([])
  expect(after(100, (count) => ({ commit: 1000, applied: count }))).toEqual([])
})
