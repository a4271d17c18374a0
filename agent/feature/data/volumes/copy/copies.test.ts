/** The main paths, on real images. The rarer ones are in copies.long.ts. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { readLedger } from './ledger.ts'
import { s1, s2, scene, startSceneForEachTest } from './test/each-scene.ts'

setDefaultTimeout(300_000)
startSceneForEachTest()

test.each([false, true])(
  'a handover takes the last write and the snapshots along, and the way back is incremental; btrfs: %p',
  async (isBtrfs) => {
    await scene.create('v', { policy: { everySeconds: 3600 }, isBtrfs })
    await s2.untilFirstCopy()
    writeFileSync(s1.path('bulk'), randomBytes(1e6))
    writeFileSync(s1.path('word'), 'first')
    await s1.copyNow('s2')
    expect(await s2.read('', 'word')).toContain('first')
    await s1.image().snapshot('user-1')
    writeFileSync(s1.path('word'), 'last')
    const snapshots = [{ name: 'user-1', node: 's1', takenAt: new Date().toISOString(), sizeBytes: 1e6 }]
    scene.change({ ...scene.state(), snapshots, handover: { to: 's2' } })
    await scene.until('it is flushed', () => scene.state().handover!.flushed === true)
    // This changes the generation but not the content.
    await s1.image().snapshot('temp-1')
    s1.cut()
    await scene.promote(s2)
    expect(readFileSync(s2.path('word'), 'utf8')).toBe('last')
    expect(await s2.read('user-1', 'word')).toEqual(['first'])

    s1.heal()
    writeFileSync(s2.path('word'), 'back')
    scene.change({ ...scene.state(), handover: { to: 's1' } })
    await s1.untilHas('word', 'back')
    expect(s2.sentBytes).toBeLessThan(50_000)
    expect(await s1.snapshots('diverged')).toEqual([])
  },
)

test('a primary that returns after a failover keeps what it wrote, and catches up incrementally', async () => {
  await scene.create()
  writeFileSync(s1.path('bulk'), randomBytes(1e6))
  writeFileSync(s1.path('word'), 'common')
  await s2.untilHas('word', 'common')
  s1.cut()
  await scene.promote(s2)
  writeFileSync(s2.path('word'), 'of s2')
  await s2.copyNow('s1')
  writeFileSync(s1.path('word'), 'of s1')
  s1.heal()
  await s1.untilHas('word', 'of s2')
  expect(await s1.read('diverged', 'word')).toEqual(['of s1'])
  expect(scene.events).toEqual(['VolumeDiverged'])
  expect(s2.sentBytes).toBeLessThan(50_000)
  await scene.until('it is reported', async () => (await s1.report()).diverged?.length === 1)
})

test('a broken transfer to another site resumes', async () => {
  s2.site = 'office'
  await scene.create()
  const bulk = randomBytes(2e6)
  writeFileSync(s1.path('bulk'), bulk)
  await scene.until('half is sent', () => s1.sentBytes > 1e6)
  s2.cut()
  s2.heal()
  await s2.untilHas('bulk', bulk)
  expect(s1.sentBytes).toBeWithin(2e6, 2.9e6)
})

test('a slow transfer does not report that an earlier offer failed', async () => {
  s2.cut()
  await scene.create('v', { policy: { rateBytesPerSecond: 20_000 } })
  writeFileSync(s1.path('bulk'), randomBytes(2e6))
  await scene.until('an offer has failed', async () => (await s1.report()).copies?.[0]?.error !== undefined)
  s2.heal()
  await scene.until('the transfer runs', async () => (await s1.report()).transfers?.length === 1)
  expect((await s1.report()).copies).toMatchObject([{ error: undefined }])
})

test('the copy of an idle bound volume learns of each check, and stores nothing for it', async () => {
  await scene.create()
  scene.bind()
  const untilCheckedAfter = (ms: number) =>
    scene.until(
      'a later check is known',
      async () => performance.now() - ((await s2.report()).currentAgoMs ?? Infinity) > ms,
    )
  await untilCheckedAfter(performance.now() + 1000)
  // The last offer may be written late, but only once.
  const ledgers = new Set<string>()
  for (let check = 0; check < 3; check++) {
    await untilCheckedAfter(performance.now())
    ledgers.add(JSON.stringify(await readLedger(s2.image())))
  }
  expect(ledgers.size).toBeLessThan(3)
  await s2.stop()
  const { freshness, versions } = await readLedger(s2.image())
  expect(freshness!.current).toBe(versions.at(-1)!.name)
})
