import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { defaultHardThresholds, parseThreshold } from '../model/eviction-thresholds.ts'
import { DiskSpaceOwner, type Removable, type SpaceHolder } from './owner.ts'
import type { Need } from './policy.ts'

let directory: string
let owner: DiskSpaceOwner
let holders: SpaceHolder[]
let stock: Removable[]
let removed: string[]
/** Of 1000. A shortage begins below 100. */
let freeBytes: number

/** Each takes 10 bytes. The disk reports freed space late, as btrfs does. */
function store(...names: string[]): void {
  stock = names.map((name) => {
    const one: Removable = {
      sizeBytes: () => 10,
      async remove() {
        if (name === 'stuck') throw new Error('the runtime is down')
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

const volume = (bytes: number): Need => ({ kind: 'volume', bytes })

test('a shortage removes no more than needed, in order, and passes over a failure', async () => {
  store('stuck', 'a', 'b', 'c')
  freeBytes = 100
  expect(await owner.maintain()).toBe(false)
  freeBytes = 85
  expect([await owner.maintain(), removed]).toEqual([true, ['a', 'b']])
})

test('what is on another disk does not give way', async () => {
  store('elsewhere')
  holders = [{ directory: '/proc', removable: () => stock }]
  freeBytes = 0
  expect([await owner.maintain(), await owner.removableBytes(directory), removed]).toEqual([false, 0, []])
})

test('a new volume gets room, but nothing is removed for one that cannot fit', async () => {
  store('a', 'b', 'c')
  freeBytes = 200
  expect(await owner.removableBytes(directory)).toBe(30)
  expect(await owner.makeRoom(directory, volume(231))).toContain('on the disk of')
  expect([await owner.makeRoom(directory, volume(100)), removed]).toEqual([undefined, []])
  expect([await owner.makeRoom(directory, volume(115)), removed]).toEqual([undefined, ['a', 'b']])
})

test('the images for a failover displace something only if that is enough', async () => {
  const need: Need = { kind: 'prefetch', maxUsedPercent: 80 }
  store('a', 'b')
  freeBytes = 175
  expect([await owner.makeRoom(directory, need), removed]).toEqual([expect.any(String), []])
  freeBytes = 185
  expect([await owner.makeRoom(directory, need), removed]).toEqual([undefined, ['a', 'b']])
})
