import { describe, expect, test } from 'bun:test'
import { verdictOf } from './check.ts'
import type { Inspection } from './message.ts'
import { bytes } from './test/messages.ts'
import { Pair } from './test/pair.ts'

describe('a check', () => {
  /** Region 0 has data, and both images have stored its hash. */
  function checkedPair(seed?: number): Pair {
    const pair = Pair.inSync(seed)
    pair.write(0, 1, 2, 3, 4)
    expect(pair.run(pair.primary.check(0)).value).toBe('busy')
    pair.sweepAll()
    expect(pair.run(pair.primary.check(0)).value).toBe('equal')
    return pair
  }

  test.each([
    ['intact', 'intact', 'equal', 'undecided'],
    ['intact', 'unknown', 'equal', 'standby-repaired'],
    ['intact', 'damaged', 'equal', 'standby-repaired'],
    ['unknown', 'unknown', 'equal', 'undecided'],
    ['damaged', 'unknown', 'both-damaged', 'primary-repaired'],
    ['damaged', 'damaged', 'both-damaged', 'both-damaged'],
  ] as const)('of a primary that is %s and a standby that is %s', (own, theirs, ifEqual, ifDifferent) => {
    const side = (state: Inspection['state'], hash: number): Inspection => ({ state, bytes: bytes(hash) })
    expect([1, 2].map((hash) => verdictOf(side(own, 1), side(theirs, hash)))).toEqual([ifEqual, ifDifferent])
  })

  test('of an unchanged region writes nothing', () => {
    const pair = checkedPair()
    expect(pair.diskCalls(() => pair.run(pair.primary.check(0)))).toEqual({})
  })

  test.each(['a', 'b'] as const)('repairs %s, also if it cannot be read, and stores the right hash', (damaged) => {
    const pair = checkedPair()
    const { image } = pair[damaged].disk
    const check = (): unknown => pair.run(pair.primary.check(0)).value
    const verdict = damaged === 'a' ? 'primary-repaired' : 'standby-repaired'
    image.durable[2] = 9
    expect([check(), pair.diskCalls(check), check()]).toEqual([verdict, {}, 'equal'])
    image.badSector = 5
    expect([check(), image.durable.subarray(0, 6)]).toEqual([verdict, bytes(1, 2, 3, 4, 0, 0)])
  })

  test('does not repair the primary with bytes that differ from the inspected ones', () => {
    const pair = checkedPair()
    pair.a.disk.image.durable[0] = 9
    pair.pause(pair.a)
    const check = pair.run(pair.primary.check(0))
    pair.b.disk.image.overwrite(0, [8])
    pair.resume()
    expect([check.value, pair.a.disk.image.cache[0]]).toEqual(['busy', 9])
  })

  test.each([
    ['a', 1],
    ['a', 9],
    ['b', 1],
  ] as const)('fails if the connection breaks while it reads %s, and the primary has %d', (slow, value) => {
    const pair = checkedPair()
    pair.a.disk.image.durable[0] = value
    pair.pause(pair[slow])
    const check = pair.run(pair.primary.check(0))
    pair.disconnect()
    pair.resume()
    expect([check.state, pair.run(pair.primary.check(0)).value]).toEqual(['disconnected', 'busy'])
  })

  test('forgets the hash of a region that changes, also across a power cut', () => {
    const pair = checkedPair()
    pair.write(0, 5)
    pair.flush()
    pair.a.cutPower()
    pair.b.cutPower()
    pair.start()
    pair.sweepAll()
    expect(pair.run(pair.primary.check(0)).value).toBe('equal')
  })

  test('changes nothing if it cannot tell which image is right', () => {
    const pair = Pair.inSync()
    pair.b.disk.image.durable[0] = 9
    expect(pair.diskCalls(() => expect(pair.run(pair.primary.check(0)).value).toBe('undecided'))).toEqual({})
  })

  test('repairs a promoted standby with the hashes that it stored before', () => {
    const pair = checkedPair()
    pair.a.cutPower()
    pair.b.cutPower()
    pair.b.disk.image.durable[2] = 9
    pair.openPrimary(pair.b, 2)
    pair.openStandby(pair.a)
    pair.connect(pair.b, pair.a)
    expect([pair.run(pair.primary.check(0)).value, pair.b.disk.image.durable[2]]).toEqual(['primary-repaired', 3])
  })

  test.each(['a', 'b'] as const)('that repairs %s never undoes a concurrent write', (damaged) => {
    for (let steps = 0; steps < 40; steps++) {
      const pair = checkedPair(steps)
      pair[damaged].disk.image.durable[0] = 9
      void pair.primary.check(0)
      for (let step = 0; step < steps; step++) pair.scheduler.step()
      pair.write(1, 7)
      pair.flush()
      expect([pair.a.disk.image.durable[1], pair.b.disk.image.durable[1]]).toEqual([7, 7])
    }
  })
})
