import { expect, test } from 'bun:test'
import { inFakeTime } from '../branch/test/fake-time.ts'
import { sleep } from '../branch/test/sleep.ts'
import { routerArbiter } from '../pair/arbiter.ts'
import { type ToyNode, ToySite } from './test/toy-site.ts'

test('an older disk cannot claim a pairing that ended without a takeover', () =>
  inFakeTime(1, async () => {
    const site = new ToySite(2)
    const [a, b] = site.nodes as [ToyNode, ToyNode]
    await site.found()
    const older = b.disk.files.get('log')!
    await site.shutDown(b)
    await sleep(5000)
    site.powerOff(a)
    b.disk.files.set('log', older)
    await site.start(b)
    await sleep(60_000)
    expect(b.log!.status.leader).toBeUndefined()
  }))

test.each(['off', 'unplugged'])('with the router, a server that was %s waits if its partner loses its file', (fault) =>
  inFakeTime(1, async () => {
    const site = new ToySite(2)
    const [a, b] = site.nodes as [ToyNode, ToyNode]
    site.arbiter = { name: routerArbiter, silentForMs: 0, claim: async ({ claimant }) => claimant === a.log?.id }
    await site.found()
    await a.log!.commit([{ key: 'shared', version: 0, value: 1 }])
    if (fault === 'off') site.powerOff(b)
    site.reaches = () => false
    await sleep(15_000)
    await a.log!.commit([{ key: 'missed', version: 0, value: 1 }])
    site.powerOff(a)
    a.disk.files.clear()
    site.reaches = () => true
    for (const node of site.nodes) await site.start(node)
    await sleep(120_000)
    expect([b.log!.status.leader, b.log!.hasOnlyCopy]).toEqual([undefined, true])
    await b.log!.takeOver()
    await site.settled()
    expect(a.log!.records.get('shared')?.value).toBe(1)
  }),
)

test('two servers agree which of them is preferred: the only voter, the holder of volumes, or the first by name', () =>
  inFakeTime(1, async () => {
    const site = new ToySite(2)
    await site.found()
    const [a, b] = site.nodes.map(({ log }) => log!)
    const preferences = (holder: string) => {
      site.holder = holder
      return [a!.isPreferredTo('b'), b!.isPreferredTo('a')]
    }
    expect(a!.isPreferredTo('office')).toBeUndefined()
    expect(preferences('')).toEqual([true, false])
    expect(preferences('b')).toEqual([false, true])
    site.setLine(false)
    await sleep(70_000)
    expect(preferences('a')).toEqual([false, true])
  }))
