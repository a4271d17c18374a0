import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { defaultHardThresholds, parseThreshold } from '../model/eviction-thresholds.ts'
import { EarlyPurges } from './early-purges.ts'
import { DiskSpaceOwner, type Removable, type SpaceHolder } from './owner.ts'
import { type Candidate, type Need, recentMs } from './policy.ts'

let directory: string
let owner: DiskSpaceOwner
let holders: SpaceHolder[]
let stock: Removable[]
let removed: string[]
/** Of 1000. A shortage begins below 100. */
let freeBytes: number

const trash = (id: string, days: number, namespace = 'builds', isReplica = false): Candidate => ({
  kind: 'trash',
  id,
  ageMs: days * recentMs,
  claim: { namespace, name: id },
  isReplica,
})

/** Each takes 10 bytes. The disk reports freed space late, as btrfs does. */
function store(...candidates: Candidate[]): void {
  stock = candidates.map((candidate) => {
    const one: Removable = {
      ...candidate,
      sizeBytes: () => 10,
      async remove() {
        const name = candidate.kind === 'trash' ? candidate.id : candidate.kind
        if (name === 'stuck') throw new Error('no quorum')
        removed.push(name)
        stock = stock.filter((other) => other !== one)
        return { bytes: 10, inodes: 1 }
      },
    }
    return one
  })
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-disk-space-'))
  removed = []
  holders = [{ directory, removable: () => stock }]
  owner = new DiskSpaceOwner({
    dataDirectory: directory,
    thresholds: defaultHardThresholds.map((text) => parseThreshold(text)),
    holders: () => holders,
    isAwaited: ({ id }) => id === 'awaited',
    earlyPurges: new EarlyPurges(join(directory, 'purges.json'), { nowMs: Date.now }),
    log: silentLogger,
    diskSpace: async (of) => ({
      bsize: 1,
      blocks: 1000,
      bavail: of === directory ? freeBytes : 500,
      files: 0,
      ffree: 0,
    }),
  })
})
afterEach(() => rmSync(directory, { recursive: true }))

const volume = (bytes: number, isReturning = false): Need => ({ kind: 'volume', bytes, namespace: 'shop', isReturning })

test('a volume for which a PVC waits never gives way', async () => {
  store(trash('awaited', 2), trash('other', 0))
  freeBytes = 0
  await owner.maintain()
  expect(removed).toEqual(['other'])
})

test('a shortage removes logs, unused images, old trash and recent trash in that order, and no more than needed', async () => {
  const old = [trash('old', 2), trash('older', 3), trash('old replica', 1, 'shop', true)]
  store(trash('minutes', 0), trash('hours', 0.5), ...old, { kind: 'unused-images' }, { kind: 'logs' })
  freeBytes = 100
  expect(await owner.maintain()).toBe(false)
  freeBytes = 45
  expect(await owner.maintain()).toBe(true)
  expect(removed).toEqual(['logs', 'unused-images', 'old replica', 'older', 'old', 'hours'])
})

test('recent trash stays if it cannot end the shortage, until eviction is near', async () => {
  store(trash('old', 2), trash('minutes', 0))
  freeBytes = 70
  await owner.maintain()
  expect(removed).toEqual(['old'])
  freeBytes = 59
  await owner.maintain()
  expect(removed).toEqual(['old', 'minutes'])
})

test.each([99, 55, 0])('recent trash that is too small to help stays with %d bytes free', async (bytes) => {
  store(trash('minutes', 0))
  stock[0]!.sizeBytes = () => 9
  freeBytes = bytes
  expect([await owner.maintain(), removed]).toEqual([false, []])
})

test('a shortage passes over a volume that cannot be purged, but a new volume waits for it', async () => {
  store(trash('stuck', 3), trash('next', 0))
  freeBytes = 100
  await expect(owner.makeRoom(directory, volume(5))).rejects.toThrow('no quorum')
  expect(removed).toEqual([])
  freeBytes = 95
  expect([await owner.maintain(), await owner.maintain(), removed]).toEqual([true, false, ['next']])
})

test('what is on another disk does not give way', async () => {
  store(trash('elsewhere', 3))
  holders = [{ directory: '/proc', removable: () => stock }]
  freeBytes = 0
  expect([await owner.maintain(), await owner.removableBytes(directory), removed]).toEqual([false, 0, []])
})

test('a new volume gets the room of the trash, but nothing is purged for one that cannot fit', async () => {
  store(trash('a', 2), trash('b', 0.5), trash('c', 0))
  freeBytes = 200
  expect(await owner.removableBytes(directory)).toBe(30)
  expect(await owner.makeRoom(directory, volume(231))).toContain('on the disk of')
  expect([await owner.makeRoom(directory, volume(100)), removed]).toEqual([undefined, []])
  expect([await owner.makeRoom(directory, volume(115)), removed]).toEqual([undefined, ['a', 'b']])
})

test('a small volume stays if the large one that has to go makes enough room', async () => {
  store(trash('small', 0.5), trash('large', 0), { kind: 'logs' })
  stock[0]!.sizeBytes = () => 1
  freeBytes = 200
  expect([await owner.makeRoom(directory, volume(120)), removed]).toEqual([undefined, ['logs', 'large']])
})

test('a volume never displaces what was just deleted in its namespace, nor what may return with it', async () => {
  store(trash('orders', 0, 'shop'), trash('archive', 2, 'shop'))
  freeBytes = 200
  expect(await owner.makeRoom(directory, volume(115))).toContain('skein volumes purge orders')
  expect(await owner.makeRoom(directory, volume(105, true))).toContain('skein volumes purge')
  expect(removed).toEqual([])
  expect([await owner.makeRoom(directory, volume(105)), removed]).toEqual([undefined, ['archive']])
})

test('the images for a failover displace only trash that is a day old, and only if that is enough', async () => {
  const need: Need = { kind: 'prefetch', maxUsedPercent: 80 }
  store(trash('old', 1), trash('recent', 0.9), { kind: 'logs' })
  freeBytes = 175
  expect([await owner.makeRoom(directory, need), removed]).toEqual([expect.any(String), []])
  freeBytes = 185
  expect([await owner.makeRoom(directory, need), removed]).toEqual([undefined, ['logs', 'old']])
})

test('an early purge is stored before it begins, and is a warning for a day', async () => {
  const file = join(directory, 'early-purges.json')
  let nowMs = 1000
  const open = () => new EarlyPurges(file, { nowMs: () => nowMs })
  const subjects = () => open().warnings.map(({ subject }) => subject)
  // The stored format.
  writeFileSync(file, '[{"id":"pvc-1","pvc":"shop/data","atMs":0}]')
  expect(open().warnings).toMatchObject([{ code: 'trash-purged-early', namespace: 'shop' }])
  await open().during({ id: 'old', ageMs: recentMs }, async () => {})
  await open().during({ id: 'pvc-2', ageMs: 0 }, async () => expect(subjects()).toEqual(['pvc-1', 'pvc-2']))
  nowMs = recentMs
  expect(subjects()).toEqual(['pvc-2'])
})
