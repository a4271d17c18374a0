/** Costs, limits and refusals, which the simulation in test/ does not assert. A region has 6 bytes, and a block 2. */
import { describe, expect, test } from 'bun:test'
import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { geometryFor } from './geometry.ts'
import { layoutOf } from './header.ts'
import type { Message } from './message.ts'
import { Primary } from './primary.ts'
import { formatMetadata } from './replica.ts'
import { bytes, hello, markedRegions, tellStandby } from './test/messages.ts'
import { Pair } from './test/pair.ts'
import { connect, durableHeader, geometry, limits, newDisk } from './test/server.ts'

describe('the order of disk calls and messages', () => {
  const save = 'metadata.write, metadata.sync'
  const saveHeader = `${save}, ${save}`

  test('in formatting, and in a promotion that repairs a header', () => {
    const pair = new Pair()
    const { a } = pair
    const image = { volumeId: 'v', geometry, imageId: 'x', isConsistent: true }
    expect(pair.trace(a, () => formatMetadata(a.files().metadata, image))).toBe(`${save}, done`)
    a.disk.metadata.overwrite(0, [0])
    const reads = 'metadata.read, metadata.read'
    expect(pair.trace(a, () => Primary.open(a.files(), 1))).toBe(
      `image.sync, image.dropCache, metadata.sync, metadata.dropCache, ${reads}, ${save}, ${reads}, ${saveHeader}, done`,
    )
  })

  test('in the first resync', () => {
    const pair = new Pair()
    pair.openPrimary(pair.a, 1)
    pair.openStandby(pair.b)
    pair.outdate(1)
    let standby = ''
    const primary = pair.trace(pair.a, () => {
      standby = pair.trace(pair.b, () => void pair.connect())
    })
    const scan = 'image.nextData, image.nextData, image.nextData'
    expect(primary).toBe(
      `hello, ${save}, ${saveHeader}, begin, compare, compare, compare, ${scan}, finish, ${saveHeader}, rejoin`,
    )
    const answers = 'image.nextData, image.nextData, & hashes, image.nextData, & hashes, hashes'
    expect(standby).toBe(
      `${saveHeader}, welcome, image.sync, ${saveHeader}, ${answers}, image.sync, ${saveHeader}, ${save}, finished, rejoined`,
    )
  })

  test('in a reconnection of idle images', () => {
    const pair = Pair.inSync()
    const first = pair.link
    expect(pair.trace(pair.a, () => void pair.connect())).toBe('hello, begin, finish, rejoin')
    expect(first.closeCode).toBe('disconnected')
    const second = pair.link
    connect(pair.a, pair.b)
    expect(second.closeCode).toBe('disconnected')
  })

  test('in a check, and in the next write', () => {
    const pair = Pair.inSync()
    expect(pair.trace(pair.a, () => pair.primary.check(1))).toBe(
      `inspect, image.dropCache, image.read, store-hash, image.sync, ${save}, ${save}, done`,
    )
    expect(pair.trace(pair.a, () => pair.primary.write(6, bytes(1)))).toBe(`${save}, ${save}, image.write, write, done`)
    expect(pair.trace(pair.a, () => pair.primary.check(1))).toBe('done')
  })
})

describe('a commit', () => {
  test('in a marked region costs one write and one sync on each disk, and one round trip', () => {
    const pair = Pair.inSync()
    pair.write(0, 1)
    pair.flush()
    pair.link.sent.length = pair.link.other.sent.length = 0
    expect(pair.diskCalls(() => [pair.write(1, 2), pair.flush(), pair.flush()])).toEqual({
      'a.image.write': 1,
      'a.image.sync': 1,
      'b.image.write': 1,
      'b.image.sync': 1,
    })
    expect([...pair.link.sent, ...pair.link.other.sent].map(({ type }) => type)).toEqual(['write', 'flush', 'flushed'])
  })

  test.each(['a', 'b'] as const)('waits for disk %s, while the other disk syncs', (slow) => {
    const pair = Pair.inSync()
    pair.write(0, 7)
    pair.pause(pair[slow])
    const flush = pair.flush()
    expect([flush.state, pair[slow === 'a' ? 'b' : 'a'].disk.image.durable[0]]).toEqual(['held', 7])
    pair.resume()
    expect(flush.state).toBe('done')
  })

  test('has at most one window of a bulk writer in front of it, and passes the writes that wait', () => {
    const pair = Pair.inSync()
    pair.pause(pair.b)
    const writes = Array.from({ length: 7 }, (_, index) => pair.write(index * 6, 1, 1, 1, 1, 1, 1))
    expect(writes.filter(({ state }) => state === 'done').length * 6).toBe(limits.windowBytes)
    expect(pair.sent('flush')).toEqual([12, 24].map((position) => ({ type: 'flush', position })))
    const small = Array.from({ length: 13 }, () => pair.write(50, 1).state)
    expect(small.indexOf('held') * geometry.blockBytes).toBe(limits.windowBytes)
    pair.resume()
    expect(writes.map(({ state }) => state)).not.toContain('held')
  })
})

describe('a flush is held', () => {
  test('without a connection, until the standby is recorded as outdated with a new count of this epoch', () => {
    const pair = Pair.inSync()
    pair.write(0, 1)
    pair.disconnect()
    const read = bytes(0)
    const requests = [pair.flush(), pair.write(1, 1), pair.run(pair.primary.read(0, read))]
    pair.outdate(1)
    pair.outdate(2, 2)
    expect(requests.map(({ state }) => state)).toEqual(['held', 'held', 'held'])
    expect(read[0]).toBe(0)
    pair.outdate(2)
    expect(requests.map(({ state }) => state)).toEqual(['done', 'done', 'done'])
    pair.a.cutPower()
    expect(pair.openPrimary(pair.a, 1).value?.status).toMatchObject({ isServing: true, outdatedCount: 2 })
  })

  test("while the standby's disk is full, and resumes without the agent's decision", () => {
    const pair = Pair.inSync()
    pair.b.disk.image.isFull = true
    pair.write(0, 1)
    const flush = pair.flush()
    expect([flush.state, pair.link.other.closeCode]).toEqual(['held', 'disk-full'])
    pair.b.disk.image.isFull = false
    pair.connect()
    expect([flush.state, pair.b.disk.image.durable[0]]).toEqual(['done', 1])
  })

  test('after a failed sync, although the next sync would succeed, and fails only when the primary is closed', () => {
    const pair = Pair.inSync()
    pair.write(0, 1)
    pair.a.errorRate = 1
    const requests = [pair.flush()]
    pair.a.errorRate = 0
    expect(pair.link.closeCode).toBe('disk-failed')
    expect(pair.diskCalls(() => [pair.outdate(2), requests.push(pair.flush(), pair.write(0, 1))])).toEqual({})
    expect(requests.map(({ state }) => state)).toEqual(['held', 'held', 'held'])
    expect(pair.connect()).toMatchObject({ closeCode: 'disk-failed', sent: [] })
    pair.run(pair.primary.close())
    expect(requests.map(({ state }) => state)).toEqual(['disk-failed', 'disk-failed', 'disk-failed'])
    expect(pair.flush().state).toBe('disk-failed')
  })
})

test.each(['read', 'write'] as const)('a failed %s is held too', (call) => {
  const pair = Pair.inSync()
  pair.outdate(2)
  pair.write(0, 1)
  pair.a.errorRate = 1
  const request = pair.run(pair.primary[call](0, bytes(1)))
  expect([request.state, pair.primary.status.stopReason?.code]).toEqual(['held', 'disk-failed'])
  expect(pair.primary.status).toMatchObject({ isServing: false, isDiskFull: false })
})

test('a standby with a disk error closes its connection, and refuses the next', () => {
  const pair = Pair.inSync()
  pair.b.errorRate = 1
  pair.write(0, 1)
  expect([pair.link.other.closeCode, pair.connect().other.closeCode]).toEqual(['disk-failed', 'disk-failed'])
  expect(pair.link.other.sent).toEqual([])
})

test("on the primary's full disk, new blocks wait, and overwrites and discards pass", () => {
  const pair = Pair.inSync()
  pair.write(0, 1, 1)
  expect(pair.primary.status.isDiskFull).toBe(false)
  pair.a.disk.image.isFull = true
  const change = pair.run(pair.primary.nextChange())
  const waiting = pair.write(2, 2)
  expect([change.state, waiting.state, pair.primary.status.isDiskFull]).toEqual(['done', 'held', true])
  const passing = [pair.write(0, 3), pair.run(pair.primary.discard(1, 1)), pair.flush()]
  expect(passing.map(({ state }) => state)).toEqual(['done', 'done', 'done'])
  pair.a.disk.image.isFull = false
  pair.primary.retry()
  pair.scheduler.settle()
  expect([waiting.state, pair.primary.status.isDiskFull]).toEqual(['done', false])
})

test('closing waits for the disk, so that nothing is written after the files are opened again', () => {
  const pair = Pair.inSync()
  pair.pause(pair.b)
  pair.write(0, 1)
  const closing = pair.run(pair.b.standby!.close())
  expect([closing.state, pair.link.other.closeCode]).toEqual(['held', 'closed'])
  pair.resume()
  expect(closing.state).toBe('done')
})

describe('write intents', () => {
  test('are cleared by the second sweep, and an idle volume then writes nothing', () => {
    const pair = Pair.inSync()
    pair.write(11, 1, 1)
    pair.sweep()
    expect([markedRegions(pair), pair.primary.status.needsSweep]).toEqual([[1, 2], true])
    pair.sweep()
    expect([markedRegions(pair), pair.primary.status.needsSweep]).toEqual([[], false])
    expect(pair.diskCalls(() => [pair.sweepAll(), pair.flush()])).toEqual({})
  })

  test('stay while the standby is absent or has not synced', () => {
    const pair = Pair.inSync()
    pair.pause(pair.b)
    pair.write(0, 1)
    pair.sweepAll()
    pair.outdate(2)
    pair.sweepAll()
    expect([markedRegions(pair), pair.primary.status.needsSweep]).toEqual([[0], false])
  })

  test('stay while a write waits for space', () => {
    const pair = Pair.inSync()
    pair.a.disk.image.isFull = true
    pair.write(0, 1)
    pair.sweepAll()
    expect(markedRegions(pair)).toEqual([0])
  })

  test('run ahead of a sequential writer, up to the end of the image', () => {
    const pair = Pair.inSync()
    for (const offset of [0, 6, 48, 54]) pair.write(offset, 1, 1, 1)
    expect(markedRegions(pair)).toEqual([0, 1, 2, 3, 8, 9])
  })

  test('of concurrent writes share a sync', () => {
    const pair = Pair.inSync()
    const writeAll = (): Promise<unknown> => Promise.all([0, 12, 24].map((at) => pair.primary.write(at, bytes(1))))
    expect(pair.diskCalls(() => pair.run(writeAll()))['a.metadata.sync']).toBe(1)
  })
})

describe('refusals', () => {
  test('a promoted standby never serves its old primary again', () => {
    const pair = Pair.inSync()
    pair.openPrimary(pair.b, 2)
    pair.b.cutPower()
    expect(pair.openPrimary(pair.b, 1).state).toBe('old-epoch')
    pair.openStandby(pair.b)
    expect([pair.connect().other.closeCode, pair.flush().state]).toEqual(['old-epoch', 'held'])
  })

  test('a demoted primary cannot return to its epoch, and hands over its write intents once', () => {
    const pair = Pair.inSync()
    pair.write(0, 1)
    pair.openPrimary(pair.b, 2)
    pair.openStandby(pair.a)
    pair.connect(pair.b, pair.a)
    expect(pair.connect(pair.b, pair.a).other.sent[0]).toMatchObject({ type: 'welcome', bytes: bytes(0, 0) })
    expect([pair.primary.status.standby, pair.openPrimary(pair.a, 1).state]).toEqual(['in-sync', 'old-epoch'])
  })

  test('a forced promotion does not overwrite what the old primary confirmed alone', () => {
    const pair = Pair.inSync()
    pair.outdate(2)
    pair.write(0, 1)
    pair.flush()
    pair.openPrimary(pair.b, 2)
    pair.openStandby(pair.a)
    pair.outdate(1, 2)
    expect([pair.connect(pair.b, pair.a).other.closeCode, pair.a.disk.image.cache[0]]).toEqual(['diverged', 1])
    expect(durableHeader(pair.a.disk)?.epoch).toBe(1)
  })

  test("an empty image in the primary's place does not overwrite a current standby", () => {
    const pair = Pair.inSync()
    pair.write(0, 1)
    pair.a.disk = newDisk(pair.scheduler, { isConsistent: true })
    pair.openPrimary(pair.a, 1)
    expect([pair.connect().closeCode, pair.b.disk.image.cache[0]]).toEqual(['unpaired', 1])
    expect(markedRegions(pair)).toEqual([])
  })

  test.each([{ volumeId: 'other' }, { geometry: { ...geometry, regionBytes: 8 } }])('a standby with %j', (image) => {
    const pair = new Pair()
    pair.b.disk = newDisk(pair.scheduler, image)
    pair.start()
    expect(pair.link.other.closeCode).toBe('mismatch')
  })

  test.each([
    [-1, 1],
    [56, 2],
    [0, 0],
    [0.5, 1],
    [0, 1.5],
  ])('%d with a length of %d is no range', (offset, length) => {
    const pair = Pair.inSync()
    pair.disconnect()
    expect(pair.run(pair.primary.discard(offset, length)).state).toBe('out-of-range')
  })

  test('reads and checks beyond the end', () => {
    const pair = Pair.inSync()
    expect([pair.run(pair.primary.check(10)).state, pair.link.closeCode]).toEqual(['out-of-range', undefined])
    pair.disconnect()
    expect(pair.run(pair.primary.read(57, bytes(0))).state).toBe('out-of-range')
  })

  test.each<[Message, string]>([
    [{ type: 'write', offset: 57, bytes: bytes(1) }, 'out-of-range'],
    [{ type: 'compare', offset: 56, length: 6, percent: 0 }, 'out-of-range'],
    [{ type: 'store-hash', region: 10, bytes: bytes(1) }, 'out-of-range'],
    [{ type: 'compare', offset: 0, length: 7, percent: 0 }, 'protocol'],
    [{ type: 'begin', isAhead: true }, 'protocol'],
  ])('a standby that receives %j', (message, code) => {
    const pair = Pair.inSync()
    pair.link.send(message)
    pair.scheduler.settle()
    expect<unknown>(pair.link.other.closeCode).toBe(code)
  })

  test('a standby ignores a connection that has been replaced', () => {
    const pair = Pair.inSync()
    const { receiver } = tellStandby(pair, hello, { type: 'begin', isAhead: true })
    tellStandby(pair)
    expect(pair.trace(pair.b, () => void receiver.receive({ type: 'write', offset: 0, bytes: bytes(1) }))).toBe('')
  })

  test.each<Message[]>([
    [{ type: 'begin', isAhead: false }],
    [hello, hello],
    [hello, { type: 'discard', offset: 0, length: 1 }],
  ])('a standby whose handshake is out of order, case %#', (...messages) => {
    const pair = Pair.inSync()
    const { end } = tellStandby(pair, ...messages)
    expect([end.closeCode, pair.link.other.closeCode]).toEqual(['protocol', 'disconnected'])
  })

  test.each<Message>([{ type: 'flushed', position: 99 }, { type: 'finished' }])(
    'a primary that receives %j',
    (message) => {
      const pair = Pair.inSync()
      pair.link.other.send(message)
      pair.scheduler.settle()
      expect(pair.link.closeCode).toBe('protocol')
    },
  )
})

describe('the metadata file', () => {
  test('has the documented layout', () => {
    expect(layoutOf(geometryFor(10 * 2 ** 30))).toEqual({
      intents: 8192,
      hashed: 532480,
      hashes: 1056768,
      sizeBytes: 1138688,
    })
    const text = Buffer.from(new Pair().a.disk.metadata.durable.subarray(0, 1024)).toString()
    expect(text).toMatch(/^skein-mirror 1 \d+ \{.*\}\n\0+$/)
  })

  test("has a region's hash at its place", () => {
    const pair = Pair.inSync()
    pair.run(pair.primary.check(1))
    const sha256 = (data: Uint8Array): Buffer<ArrayBuffer> => Buffer.from(hash('sha256', data, 'buffer'))
    const expected = sha256(Buffer.concat([0, 1, 2].map(() => sha256(bytes(0, 0)))))
    const { durable } = pair.a.disk.metadata
    expect([durable[12288], Buffer.from(durable.subarray(16384 + 32, 16384 + 64))]).toEqual([0b10, expected])
  })

  test('survives damage to either header in turn, but not to both', () => {
    const pair = Pair.inSync()
    const open = (...damaged: number[]): string => {
      for (const offset of damaged) pair.a.disk.metadata.overwrite(offset + 50, [0])
      return pair.openPrimary(pair.a, 1).state
    }
    expect(pair.diskCalls(open)).toEqual({ 'a.image.sync': 1, 'a.metadata.sync': 1 })
    expect([open(0), pair.a.disk.metadata.unflushed, open(4096), open(0, 4096)]).toEqual([
      'done',
      [],
      'done',
      'unreadable',
    ])
  })

  test('of a later format is refused', () => {
    const pair = new Pair()
    pair.a.disk.metadata.overwrite('skein-mirror '.length, Buffer.from('2'))
    expect(pair.openPrimary(pair.a, 1).state).toBe('unreadable')
  })
})

test('the core uses no clock, randomness, disk or socket', () => {
  const sources = readdirSync(import.meta.dir).filter((name) => /(?<!\.test)\.ts$/.test(name))
  const impure =
    /\b(?:Date|performance|process\.|set(?:Timeout|Interval|Immediate))\b|random\w*\(|'node:(?!crypto')|'bun[:']/
  expect(sources.filter((name) => impure.test(readFileSync(`${import.meta.dir}/${name}`, 'utf8')))).toEqual([])
})
