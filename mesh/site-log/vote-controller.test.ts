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

test('with the router, a partner that has lost its file does not block the pair', () =>
  inFakeTime(1, async () => {
    const site = new ToySite(2)
    const a = site.nodes[0]!
    site.arbiter = { name: routerArbiter, silentForMs: 0, claim: async () => false }
    await site.found()
    await a.log!.commit([{ key: 'key', version: 0, value: 'kept' }])
    site.powerOff(a)
    a.disk.files.clear()
    await site.start(a)
    await site.settled()
    expect(a.log!.records.get('key')?.value).toBe('kept')
  }))
