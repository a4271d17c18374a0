import { expect, test } from 'bun:test'
import { readPools } from './pool.ts'

test('a pool with too many ranges says so, and keeps its earlier ranges', () => {
  const addresses = Array.from({ length: 1025 }, (_, at) => `10.${at >> 8}.${at % 256}.1/32`)
  const [{ ranges, fault } = {}] = readPools([{ metadata: { namespace: 'metallb-system' }, spec: { addresses } }], [])
  expect([ranges?.length, fault]).toEqual([1024, expect.stringContaining('more than 1,024 ranges')])
})
