import { expect, test } from 'bun:test'
import { systemClock } from '../clock/clock.ts'
import { storeContract } from '../store/test/contract.ts'
import type { BranchContext } from './context.ts'
import { nextStart, revisionsPerOpening } from './revision.ts'
import { Sequencer } from './sequencer.ts'
import { cut, scene } from './test/scene.ts'
import { sleep } from './test/sleep.ts'
import { put } from './test/toy-site.ts'
import { Writer } from './writer.ts'

storeContract('an opening', async () => {
  let nowMs = Date.now()
  const context = {
    self: { key: 'a' },
    clock: { ...systemClock, nowMs: () => nowMs },
    rules: { record() {} },
    storage: { bytes: 0, async append() {} },
  } as unknown as BranchContext
  const writer = new Writer(
    context,
    'id',
    { entries: [], revision: nextStart(0, 0) },
    { membersChanged() {}, ended() {} },
  )
  return {
    store: writer.store,
    async advance(ms) {
      nowMs += ms
      writer.expire()
      await sleep(0)
    },
  }
})

test('openings are ordered, and two primaries share no revision', () => {
  const first = nextStart(0, 1023)
  expect(first).toBeGreaterThan(2 ** 52)
  expect(nextStart(first, 0)).toBe(first + revisionsPerOpening)
  expect(nextStart(first, 1) - nextStart(first, 0)).toBe(revisionsPerOpening)
  expect(() => nextStart(Number.MAX_SAFE_INTEGER, 0)).toThrow('all of its')
})

scene('a member gets refusals, repeated outcomes and expiries from the primary', async (site, _a, b) => {
  await cut(site)
  const { store } = b.opening!
  const brief = put('', '', { changes: [{ key: 'brief', value: new Uint8Array(1), ttlMs: 1000 }] })
  const committed = await store.commit(brief)
  expect(await store.commit(brief)).toEqual(committed)
  const refusal = await store
    .commit(put('w/1', '', { preconditions: [{ key: 'brief', revision: 0 }] }))
    .catch((error) => error)
  expect(refusal).toMatchObject({ code: 'PreconditionFailed', detail: { key: 'brief', actual: committed.revision } })
  expect(await store.list('', { at: 5 }).catch(({ code }) => code)).toBe('Compacted')
  await sleep(2500)
  expect(await b.keys()).toEqual([])
  expect(b.branch!.status.unmergedRecords).toBe(0)
})

scene(
  "full journals refuse clients' writes first, and never writes without a record",
  async (site, _a, b) => {
    await cut(site)
    await b.write(`w/${'a'.repeat(1000)}`)
    expect(b.branch!.status.isFull).toBe(true)
    const byClient = put('w/client', '', { requester: { groups: [] } })
    expect(await b.opening!.store.commit(byClient).catch(({ message }) => message)).toContain('reconnect it')
    await b.write(`w/${'b'.repeat(1000)}`)
    expect(await b.write('w/more').catch(({ code }) => code)).toBe('TooLarge')
    await b.write('status')
    expect(await b.keys()).toHaveLength(3)
  },
  () => ({ maxJournalBytes: 1000 }),
)

test("an opening stops before it reaches another primary's revisions", () => {
  const last = nextStart(0, 1) - 1
  const sequencer = new Sequencer({ entries: [], revision: last - 1 }, {
    rules: { record() {} },
  } as unknown as BranchContext)
  expect(sequencer.order([put('a'), put('b')], 0, 0).results).toMatchObject([{ revision: last }, { code: 'NoQuorum' }])
  expect(sequencer.isExhausted).toBe(true)
})
