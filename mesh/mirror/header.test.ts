import { expect, test } from 'bun:test'
import { join } from 'node:path'
import type { ImageFile } from './ports.ts'
import { Replica } from './replica.ts'

test('recorded metadata of format 1 opens with its header, write intents and hashes', async () => {
  const bytes = Bun.gunzipSync(await Bun.file(join(import.meta.dir, 'test/metadata-format-1.gz')).bytes())
  const file: Partial<ImageFile> = {
    read: async (offset, into) => into.set(bytes.subarray(offset, offset + into.length)),
    sync: async () => {},
    dropCache: async () => {},
    size: async () => 400 << 20,
  }
  const replica = await Replica.open({ image: file as ImageFile, metadata: file as ImageFile })
  expect(replica.header).toMatchObject({ volumeId: 'pvc-1', peerId: 'b', epoch: 3, isAlone: true, outdatedCount: 2 })
  const regions = Array.from({ length: 100 }, (_, region) => region)
  expect(regions.filter((region) => replica.intentsAtOpen.has(region))).toEqual([9, 99])
  expect([await replica.storedHash(41), await replica.storedHash(42)]).toEqual([undefined, new Uint8Array(32).fill(7)])
})
