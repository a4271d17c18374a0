import { expect, test } from 'bun:test'
import { overlap, parseRange, type Range, readPools } from './pool.ts'

test('a pool with too many ranges says so, and keeps its earlier ranges', () => {
  const addresses = Array.from({ length: 1025 }, (_, at) => `10.${at >> 8}.${at % 256}.1/32`)
  const [{ ranges, fault } = {}] = readPools([{ metadata: { namespace: 'metallb-system' }, spec: { addresses } }], [])
  expect([ranges?.length, fault]).toEqual([1024, expect.stringContaining('more than 1,024 ranges')])
})

const poolsOf = (lists: string[][]) =>
  readPools(
    lists.map((addresses, at) => ({ metadata: { namespace: 'metallb-system', name: `p${at}` }, spec: { addresses } })),
    [],
  )

test('250 sites can each list 30 single addresses', () => {
  const lists = Array.from({ length: 250 }, (_, site) =>
    Array.from({ length: 30 }, (_, at) => `10.${site}.0.${at + 1}`),
  )
  expect(poolsOf(lists).filter(({ fault }) => fault)).toEqual([])
})

test('exactly the ranges that overlap an earlier one are ignored', () => {
  const texts = Array.from({ length: 300 }, (_, at) => {
    const [prefix, first] = [at % 3 ? '10.0.0.' : 'fd00::', 1 + ((at * 97) % 239)]
    return `${prefix}${first}-${prefix}${first + (at % 7)}`
  })
  const kept: Range[] = []
  for (const range of texts.map((text) => parseRange(text)!))
    if (!kept.some((one) => overlap(one, range))) kept.push(range)
  expect(poolsOf([texts])[0]!.ranges).toEqual(kept)
})
