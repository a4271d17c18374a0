import { expect, test } from 'bun:test'
import { findBoltDamage } from './bolt-file.ts'

const pageBytes = 4096

/** Checks a file whose root is a leaf with two overflow pages. Its keys and values consist of zeros. */
function damageOfZeros(valueSizes: number[]): string | undefined {
  const file = Buffer.alloc(5 * pageBytes)
  const [meta, leaf] = [file.subarray(16, 80), file.subarray(2 * pageBytes)]
  meta.writeUInt32LE(0xed0cdaed, 0)
  meta.writeUInt32LE(pageBytes, 8)
  meta.writeBigUInt64LE(2n, 16)
  meta.fill(0xff, 32, 40)
  meta.writeBigUInt64LE(5n, 40)
  let hash = 0xcbf29ce484222325n
  for (const byte of meta.subarray(0, 56)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
  meta.writeBigUInt64LE(hash, 56)
  leaf.writeBigUInt64LE(2n, 0)
  leaf.writeUInt16LE(0x02, 8)
  leaf.writeUInt16LE(valueSizes.length, 10)
  leaf.writeUInt32LE(2, 12)
  let data = 16 * (valueSizes.length + 1)
  for (const [index, valueBytes] of valueSizes.entries()) {
    const [at, keyBytes] = [16 * (index + 1), index + 1]
    leaf.writeUInt32LE(data - at, at + 4)
    leaf.writeUInt32LE(keyBytes, at + 8)
    leaf.writeUInt32LE(valueBytes, at + 12)
    data += keyBytes + valueBytes
  }
  return findBoltDamage((offset, length) => file.subarray(offset, offset + length))
}

test('a page of zeros within a large value is damage', () => {
  expect(damageOfZeros([10_000])).toBe('page 3')
})

test("an image's labels cannot imitate damage", () => {
  expect(damageOfZeros([4090, 4090])).toBeUndefined()
})
