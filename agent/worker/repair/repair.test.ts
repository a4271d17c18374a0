import { afterAll, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { ownArchitecture } from '../image/sharing/manifests.ts'
import type { Image } from '../runtime/generated/cri/api_pb.ts'
import { type ImageRecord, ImageRecords, readRecords, recordFile } from './image-records.ts'
import { RepairLog } from './repair-log.ts'
import { blobFile, reportsDamage, snapshottersOf } from './runtime-files.ts'
import { restoreImages } from './saved-images.ts'

const scratch = mkdtempSync(join(tmpdir(), 'skein-repair-'))
afterAll(() => rmSync(scratch, { recursive: true }))

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** A directory that was set aside, with one image. */
function savedImage(name: string, { isImported = false, layer = 'layer' }) {
  const root = join(scratch, name)
  const add = (text: string, stored = text) => {
    const digest = `sha256:${Bun.SHA256.hash(text, 'hex')}`
    write(blobFile(root, digest), stored)
    return { mediaType: 'application/octet-stream', digest, size: text.length }
  }
  const config = add(JSON.stringify({ architecture: ownArchitecture }))
  const manifest = add(JSON.stringify({ config, layers: [add('layer', layer)] }))
  const digests = [`shop.test/till@${manifest.digest}`]
  const record: ImageRecord = {
    id: config.digest,
    tags: ['shop.test/till:1'],
    digests,
    isImported,
    isBuiltIn: false,
    documents: {},
  }
  write(recordFile(root, record.id), JSON.stringify(record))
  const unpacked = join(snapshottersOf(root)[0]!, 'snapshots/1/fs/till')
  write(unpacked, 'program')
  return { root, unpacked, id: record.id }
}

async function restore(root: string, { present = false, fails = false } = {}) {
  const restored: string[] = []
  const images = {
    find: async () => undefined,
    has: async () => present,
    async restore({ name }: { name: string }) {
      if (fails) throw new Error('no space left on device')
      restored.push(name)
    },
  }
  const kept = await restoreImages(
    root,
    { root: `${root}-live`, images, log: silentLogger, signal: new AbortController().signal },
    async () => {},
  )
  return { restored, kept, exists: existsSync(root) }
}

test('an image returns from its packed layers, and the directory is deleted', async () => {
  const { root } = savedImage('whole', { isImported: true })
  expect(await restore(root)).toEqual({ restored: ['shop.test/till:1'], kept: undefined, exists: false })
})

test('the only copy of an imported image is kept until the image is imported again', async () => {
  const { root, unpacked } = savedImage('only', { isImported: true, layer: 'LAYER' })
  expect(await restore(root)).toEqual({ restored: [], kept: ['shop.test/till:1'], exists: true })
  expect(existsSync(unpacked)).toBe(true)
  expect(await restore(root, { present: true })).toEqual({ restored: [], kept: undefined, exists: false })
})

test('packed layers that cannot be unpacked now are tried again', async () => {
  const { root } = savedImage('full', {})
  expect((await restore(root, { fails: true })).kept).toEqual(['shop.test/till:1'])
  expect((await restore(root)).restored).toEqual(['shop.test/till:1'])
})

test('nothing is deleted if a record is damaged', async () => {
  const { root, unpacked } = savedImage('unknown', {})
  write(recordFile(root, 'other'), '')
  expect((await restore(root)).kept).toEqual([])
  expect(existsSync(unpacked)).toBe(true)
})

test('nothing is deleted if an image was added without a record', async () => {
  const { root, unpacked, id } = savedImage('unrecorded', {})
  rmSync(recordFile(root, id))
  expect((await restore(root)).kept).toEqual([])
  expect(existsSync(unpacked)).toBe(true)
})

test('only the pause image counts as built in', async () => {
  const root = join(scratch, 'pinned')
  const images = ['skein.local/pause:1', 'shop.test/till:1'].map(
    (id) => ({ id, repoTags: [id], repoDigests: [], pinned: true }) as unknown as Image,
  )
  await new ImageRecords(root).update(images, () => false)
  const builtIn = readRecords(root).records.filter(({ isBuiltIn }) => isBuiltIn)
  expect(builtIn.map(({ id }) => id)).toEqual(['skein.local/pause:1'])
})

test('a node repairs three times in an hour, also across restarts', async () => {
  let nowMs = 1e12
  const open = () =>
    new RepairLog(join(scratch, 'repairs.json'), Object.assign(Object.create(systemClock), { nowMs: () => nowMs }))
  for (let count = 0; count < 3; count++, nowMs += 60_000) {
    open().assertAllowed('damage')
    await open().add('damage')
  }
  expect(() => open().assertAllowed('damage')).toThrow('The next repair is at 2001-09-09T02:46:40')
  nowMs += 57 * 60_000
  open().assertAllowed('damage')
})

test.each([
  ['panic: invalid freelist page: 0\n\ngoroutine 1 [running]:\ngo.etcd.io/bbolt.(*freelist).read', true],
  ['level=fatal msg="failed to recover state: failed to reserve container name"', true],
  ['level=fatal msg="failed to recover state: write meta.db: no space left on device"', false],
])('the output %p means damage: %p', (output, isDamage) => {
  expect(reportsDamage(output)).toBe(isDamage)
})
