/** Leaving, growing, settling and new epochs: the refusals and limits that the simulation does not assert. */
import { describe, expect, test } from 'bun:test'
import { Primary } from './primary.ts'
import { bytes, hello, markedRegions, tellStandby } from './test/messages.ts'
import { Pair } from './test/pair.ts'
import { connect, durableHeader, geometry, newDisk } from './test/server.ts'

describe('a standby that leaves', () => {
  test('lets its primary continue without a count, and is promoted only by force', () => {
    const pair = Pair.inSync()
    expect(pair.run(pair.b.standby!.leave()).state).toBe('done')
    expect([pair.write(0, 1).state, pair.flush().state]).toEqual(['done', 'done'])
    expect(pair.primary.status).toMatchObject({ standby: 'absent', outdatedCount: 1, header: { isAlone: true } })
    pair.b.cutPower()
    expect([pair.openPrimary(pair.b, 2).state, durableHeader(pair.b.disk)?.epoch]).toEqual(['outdated', 2])
    expect([pair.openPrimary(pair.b, 2, true).state, durableHeader(pair.b.disk)?.isOutdated]).toEqual(['done', false])
  })

  test('waits until its primary is alone, and shows that it has left', () => {
    const pair = Pair.inSync()
    const standby = pair.b.standby!
    pair.pause(pair.a)
    const change = pair.run(standby.nextChange())
    const leaving = pair.run(standby.leave())
    expect([leaving.state, change.state, standby.status.link]).toEqual(['held', 'done', 'absent'])
    pair.resume()
    expect(leaving.state).toBe('done')
  })

  test('is in sync again only when its mark is gone, and a forced promotion also removes the mark first', () => {
    const pair = Pair.inSync()
    pair.run(pair.b.standby!.leave())
    connect(pair.a, pair.b)
    while (pair.primary.status.standby !== 'in-sync') expect(pair.scheduler.step()).toBe(true)
    expect(durableHeader(pair.b.disk)?.isOutdated).toBe(false)
    pair.run(pair.b.standby!.leave())
    pair.b.killProcess()
    expect(pair.trace(pair.b, () => Primary.open(pair.b.files(), 1, { isForced: true }))).toEndWith('sync, done')
  })

  test('stays promotable if no primary can hear it', () => {
    const pair = Pair.inSync()
    const { end } = tellStandby(pair, hello)
    expect([pair.run(pair.b.standby!.leave()).state, end.closeCode]).toEqual(['done', 'disconnected'])
    expect([pair.run(pair.b.standby!.leave()).state, pair.openPrimary(pair.b, 2).state]).toEqual(['done', 'done'])
  })

  test('is not heard on a replaced connection, or before the handshake', () => {
    const pair = Pair.inSync()
    const old = pair.link.receiver!
    pair.connect()
    old.receive({ type: 'leave' })
    const end = connect(pair.a, pair.b)
    end.receiver!.receive({ type: 'leave' })
    pair.scheduler.settle()
    expect([end.closeCode, pair.primary.status.header.isAlone]).toEqual(['protocol', false])
  })
})

describe('growth', () => {
  const grow = (pair: Pair, sizeBytes: number): string => pair.run(pair.primary.grow(sizeBytes)).state

  test('needs a larger file, never shrinks, and has a limit', () => {
    const pair = Pair.inSync()
    expect([58, 111, 57.5, 0].map((size) => grow(pair, size))).toEqual([
      'too-small',
      'out-of-range',
      'out-of-range',
      'out-of-range',
    ])
    expect(pair.diskCalls(() => expect([grow(pair, 10), grow(pair, 57)]).toEqual(['done', 'done']))).toEqual({})
    expect(pair.primary.status).toMatchObject({ standby: 'in-sync', header: { geometry } })
  })

  test('keeps the connection, and does not discard space that is only allocated', () => {
    const pair = Pair.inSync()
    for (const { disk } of [pair.a, pair.b]) disk.image.enlarge(110)
    const calls = pair.diskCalls(() => expect(grow(pair, 110)).toBe('done'))
    expect([calls['a.image.write'], calls['b.image.write'], pair.link.closeCode]).toEqual([
      undefined,
      undefined,
      undefined,
    ])
    expect(pair.b.standby!.status.header.geometry.sizeBytes).toBe(110)
  })

  test('waits for a standby whose file is too small, which stays consistent', () => {
    const pair = Pair.inSync()
    pair.a.disk.image.enlarge(70)
    const growing = pair.run(pair.primary.grow(70))
    expect([growing.state, pair.link.other.closeCode]).toEqual(['held', 'too-small'])
    pair.outdate(2)
    expect([growing.state, pair.connect().other.closeCode]).toEqual(['done', 'too-small'])
    expect(durableHeader(pair.b.disk)).toMatchObject({ isConsistent: true, geometry })
  })

  test('forgets the hash of the last region', () => {
    const pair = Pair.inSync()
    pair.run(pair.primary.check(9))
    for (const { disk } of [pair.a, pair.b]) disk.image.enlarge(70)
    grow(pair, 70)
    expect(pair.run(pair.primary.check(9)).value).toBe('equal')
  })

  test('a larger standby shrinks only for a primary that has accepted it', () => {
    const pair = new Pair()
    pair.b.disk = newDisk(pair.scheduler, { geometry: { ...geometry, sizeBytes: 70 } })
    pair.openPrimary(pair.a, 1)
    pair.openStandby(pair.b)
    expect([pair.connect().closeCode, durableHeader(pair.b.disk)?.geometry.sizeBytes]).toEqual(['unpaired', 70])
    pair.outdate(1)
    expect([pair.connect().closeCode, durableHeader(pair.b.disk)?.geometry.sizeBytes]).toEqual([undefined, 57])
  })
})

test('a later epoch reaches the standby on the same connection, and its counts start again', () => {
  const pair = Pair.inSync()
  for (const epoch of [3, 2]) pair.run(pair.primary.advanceEpoch(epoch))
  expect([pair.link.closeCode, durableHeader(pair.b.disk)?.epoch]).toEqual([undefined, 3])
  pair.outdate(1, 3)
  pair.run(pair.primary.advanceEpoch(3))
  expect(pair.primary.status).toMatchObject({ outdatedCount: 1, header: { epoch: 3, isAlone: true } })
})

describe('settling', () => {
  test.each(['primary', 'standby'] as const)('by the %s holds writes until the connection ends', (side) => {
    const pair = Pair.inSync()
    pair.write(0, 1)
    expect(pair.run((side === 'primary' ? pair.primary : pair.b.standby!).settle()).state).toBe('done')
    const write = pair.write(1, 2)
    expect([write.state, markedRegions(pair), pair.b.disk.image.durable[0]]).toEqual(['held', [], 1])
    expect(pair.run(pair.primary.read(0, bytes(0))).state).toBe('done')
    pair.connect()
    expect([write.state, pair.sent('compare')]).toEqual(['done', []])
  })

  test('does not wait for space, or for a standby that has gone', () => {
    const pair = Pair.inSync()
    pair.a.disk.image.isFull = true
    pair.write(0, 1)
    expect([pair.run(pair.primary.settle()).state, markedRegions(pair)]).toEqual(['done', [0]])
    pair.connect()
    pair.pause(pair.b)
    pair.write(12, 0)
    const settling = [pair.run(pair.primary.settle()), pair.run(pair.b.standby!.settle())]
    expect(settling.map(({ state }) => state)).toEqual(['held', 'held'])
    pair.disconnect()
    settling.push(pair.run(pair.primary.settle()), pair.run(pair.b.standby!.settle()))
    expect(settling.map(({ state }) => state)).toEqual(['done', 'done', 'done', 'done'])
  })
})
