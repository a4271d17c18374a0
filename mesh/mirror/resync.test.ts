import { describe, expect, test } from 'bun:test'
import { MirrorError } from './error.ts'
import type { Message } from './message.ts'
import { bytes, hello, markedRegions, tellStandby } from './test/messages.ts'
import { Pair } from './test/pair.ts'
import { connect, durableHeader, geometry, limits } from './test/server.ts'

describe('a resync', () => {
  test('of a new standby skips holes, and discards what only the standby has', () => {
    const pair = new Pair()
    pair.a.disk.image.overwrite(25, [1, 2, 3])
    pair.b.disk.image.overwrite(0, [9])
    pair.b.disk.image.overwrite(56, [9])
    pair.start()
    expect(pair.sent('compare')).toMatchObject([0, 4, 6, 10, 24, 28, 30, 34, 56].map((offset) => ({ offset })))
    expect(pair.sent('write', 'discard')).toEqual([
      { type: 'discard', offset: 0, length: 2 },
      { type: 'write', offset: 24, bytes: bytes(0, 1, 2, 3) },
      { type: 'discard', offset: 56, length: 1 },
    ])
  })

  test("discards first if the standby's disk was full", () => {
    const pair = Pair.inSync()
    pair.write(24, 1, 1, 1, 1, 1, 1)
    pair.outdate(2)
    pair.run(pair.primary.discard(24, 6))
    pair.write(0, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2)
    pair.b.disk.image.isFull = true
    pair.connect()
    expect(pair.b.disk.image.cache[24]).toBe(1)
    pair.connect()
    expect(pair.b.disk.image.cache[24]).toBe(0)
  })

  test('compares only marked regions, and sends only the blocks that differ', () => {
    const pair = Pair.inSync()
    pair.write(10, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1)
    pair.sweepAll()
    pair.outdate(2)
    pair.write(12, 2, 2, 0, 0, 1, 1)
    pair.connect()
    expect(pair.sent('compare', 'write', 'discard')).toEqual([
      { type: 'compare', offset: 12, length: 4, percent: 0 },
      { type: 'compare', offset: 16, length: 2, percent: 0 },
      { type: 'write', offset: 12, bytes: bytes(2, 2) },
      { type: 'discard', offset: 14, length: 2 },
    ])
  })

  test('of an outdated standby does not hold commits, and leaves it unfit for promotion until the end', () => {
    const pair = Pair.inSync()
    pair.outdate(2)
    pair.write(0, 1)
    pair.pause(pair.b)
    pair.connect()
    pair.scheduler.paused.clear()
    while (durableHeader(pair.b.disk)?.isConsistent) expect(pair.scheduler.step()).toBe(true)
    pair.pause(pair.b)
    expect([pair.write(1, 1).state, pair.flush().state, pair.primary.status.standby]).toEqual([
      'done',
      'done',
      'resyncing',
    ])
    pair.b.killProcess()
    pair.resume()
    expect(pair.openPrimary(pair.b, 2).state).toBe('inconsistent')
  })

  test('that is interrupted at any step leaves the primary alone, or the standby with every flushed write', () => {
    for (let steps = 0; steps < 60; steps++) {
      const pair = Pair.inSync(steps)
      pair.outdate(2)
      const { receiver } = connect(pair.a, pair.b)
      for (let step = 0; step < steps / 2; step++) pair.scheduler.step()
      void pair.primary.write(0, bytes(1))
      for (let step = 0; step < 6; step++) pair.scheduler.step()
      receiver!.close(new MirrorError('disconnected', ''))
      let isFlushed = false
      pair.run(
        pair.primary
          .write(1, bytes(2))
          .then(() => pair.primary.flush())
          .then(() => (isFlushed = true)),
      )
      expect(isFlushed).toBe(durableHeader(pair.a.disk)!.isAlone)
    }
  })

  test('confirms nothing alone while it stores that it is no longer alone', () => {
    const pair = Pair.inSync()
    pair.outdate(2)
    const { receiver } = connect(pair.a, pair.b)
    while (durableHeader(pair.a.disk)?.isAlone) expect(pair.scheduler.step()).toBe(true)
    receiver!.close(new MirrorError('disconnected', ''))
    expect(pair.primary.status.isServing).toBe(false)
  })

  test('that ends during a new outdating does not take the new permission back', () => {
    const pair = Pair.inSync()
    pair.outdate(2)
    const end = connect(pair.a, pair.b)
    while (end.sent.at(-1)?.type !== 'finish') expect(pair.scheduler.step()).toBe(true)
    pair.pause(pair.a)
    pair.outdate(3)
    pair.resume()
    expect(pair.primary.status).toMatchObject({ standby: 'absent', isServing: true, outdatedCount: 3 })
  })

  test('that is interrupted in the handshake does not change the peer', () => {
    const pair = new Pair()
    pair.openPrimary(pair.a, 1)
    pair.openStandby(pair.b)
    pair.outdate(1)
    pair.pause(pair.a)
    pair.connect()
    pair.disconnect()
    pair.resume()
    expect(durableHeader(pair.a.disk)?.peerId).toBe('')
  })

  test('is full unless each image names the other as its peer', () => {
    const pair = Pair.inSync()
    const { imageId, peerId } = durableHeader(pair.a.disk)!
    const responses = [{ imageId }, { peerId }, { imageId, peerId }].map(
      (ids) => tellStandby(pair, { ...hello, ...ids }).end.sent,
    )
    expect(responses).toMatchObject([false, false, true].map((isPaired) => [{ isPaired }]))
  })

  test('does not make an image consistent by beginning', () => {
    const pair = new Pair()
    pair.openStandby(pair.b)
    tellStandby(pair, hello, { type: 'begin', isAhead: false })
    expect(durableHeader(pair.b.disk)).toMatchObject({ peerId: 'x', isConsistent: false })
  })

  /** The primary is alone, and its image is full of data that the standby lacks. */
  function farBehind(): Pair {
    const pair = new Pair()
    pair.a.disk.image.overwrite(0, new Uint8Array(geometry.sizeBytes).fill(1))
    pair.openPrimary(pair.a, 1)
    pair.openStandby(pair.b)
    pair.outdate(1)
    return pair
  }

  test('shows its phases and progress on both sides', () => {
    const pair = farBehind()
    const [primary, standby] = [pair.primary, pair.b.standby!]
    const watch = (side: typeof primary | typeof standby, describe: () => unknown): Set<unknown> => {
      const seen = new Set([describe()])
      const look = (): void => void side.nextChange().then(() => [seen.add(describe()), look()])
      look()
      return seen
    }
    const own = watch(primary, () => primary.status.resyncPercent ?? primary.status.standby)
    const theirs = watch(standby, () => standby.status.resyncPercent ?? standby.status.link)
    pair.connect()
    const percents = [0, 10, 20, 30, 40, 50, 60, 70]
    expect([...own]).toEqual(['absent', 'connecting', ...percents, 80, 90, 'finishing', 'in-sync'])
    expect([...theirs]).toEqual(['absent', 'connecting', ...percents, 'in-sync'])
    theirs.clear()
    pair.disconnect()
    expect([...theirs]).toEqual(['absent'])
  })

  test('continues after a lost connection with the regions that no sweep has cleared', () => {
    const pair = farBehind()
    pair.link = connect(pair.a, pair.b)
    while (pair.primary.status.resyncPercent !== 60) expect(pair.scheduler.step()).toBe(true)
    const { receiver } = pair.link
    const receive = receiver!.receive
    receiver!.receive = (message) => void (message.type !== 'hashes' && receive(message))
    expect(pair.primary.status.needsSweep).toBe(true)
    pair.sweepAll()
    pair.sweepAll()
    expect(markedRegions(pair)).toEqual([6, 7, 8, 9])
    pair.connect()
    expect(pair.sent('compare')[0]).toMatchObject({ offset: 36 })
    expect(pair.b.disk.image.durable).toEqual(pair.a.disk.image.durable)
  })

  test('keeps within the window', () => {
    const pair = new Pair()
    pair.a.disk.image.overwrite(0, new Uint8Array(geometry.sizeBytes).fill(1))
    pair.openPrimary(pair.a, 1)
    pair.outdate(1)
    // This standby has an empty image, and never confirms a flush.
    let sentBytes = 0
    const responses: Partial<Record<Message['type'], Message>> = {
      hello: { type: 'welcome', imageId: 'x', isPaired: false, bytes: bytes() },
      compare: { type: 'hashes', bytes: bytes(), nextData: geometry.sizeBytes },
    }
    const receiver = pair.primary.connect({
      send: (message) => {
        if (message.type === 'write') sentBytes += message.bytes.length
        const response = responses[message.type]
        if (response) pair.b.later(() => receiver.receive(response))
      },
      close: () => {},
    })
    pair.scheduler.settle()
    expect(sentBytes).toBe(limits.windowBytes)
  })
})
