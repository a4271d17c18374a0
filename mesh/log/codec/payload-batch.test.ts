import { expect, test } from 'bun:test'
import { compactStorageLevel } from './feature-level.ts'
import { maxBatchPayloads, packPayloads, payloadsOf } from './payload-batch.ts'

const unpack = (payload: Uint8Array, featureLevel = compactStorageLevel) =>
  payloadsOf({ index: 7, term: 1, timeMs: 1, featureLevel, payload })

test('the format of a batch is fixed', () => {
  expect([...packPayloads([Uint8Array.of(1, 2), Uint8Array.of()])]).toEqual([0xfe, 2, 0, 0, 1, 2, 0, 0, 0])
})

test('payloads come back as they were, also one that looks like a batch', () => {
  const lookalike = new Uint8Array(70_000).fill(0xfe)
  for (const payloads of [[Uint8Array.of()], [Uint8Array.of(1)], [lookalike], [Uint8Array.of(), lookalike]])
    expect(unpack(packPayloads(payloads))).toEqual(payloads)
  expect(unpack(lookalike, compactStorageLevel - 1)).toEqual([lookalike])
})

test('a truncated or overfull batch is reported', () => {
  const overfull = packPayloads(Array.from({ length: maxBatchPayloads + 1 }, () => Uint8Array.of(1)))
  for (const length of [1, 2, 4, 6, overfull.length])
    expect(() => unpack(overfull.subarray(0, length))).toThrow('operation 7 is not a valid batch')
})
