/** One replica with real Raft on a simulated disk. The test plays the other server, `b`. */
import { expect, jest, mock, spyOn, test } from 'bun:test'
import { inFakeTime } from '../branch/test/fake-time.ts'
import { MemoryDisk } from '../branch/test/memory-disk.ts'
import { sleep } from '../branch/test/sleep.ts'
import type { Entry } from '../raft/entry.ts'
import type { Append } from '../raft/message.ts'
import { LogFile, type Stored } from './log-file.ts'
import type { Body } from './message.ts'
import { encodeCommand, maxKindBytes } from './records.ts'
import { Replica } from './replica.ts'
import { entry, logOf } from './test/stored.ts'

async function open(stored: Stored) {
  const [disk, sent, changed, failed] = [new MemoryDisk(() => 0.99), [] as Body[], mock(), mock()]
  const file = await LogFile.create(disk.open(), stored)
  const clock = { nowMs: () => Date.now(), monotonicMs: () => Date.now() }
  const replica = new Replica({ file, clock, changed, failed, send: (_, body) => sent.push(body) })
  /** A write takes 10 ms. */
  const receive = (message: object, waitMs = 50, records?: string) => {
    replica.receive({ raft: { from: 'b/1', to: 'a/1', term: 1, ...message } as never, records })
    return sleep(waitMs)
  }
  const last = (type: string) => sent.findLast(({ raft }) => raft?.type === type)
  const answerRead = (index: number) =>
    receive({ ...last('read-index')!.raft, from: 'b/1', to: 'a/1', type: 'read-index-response', index })
  const keys = () =>
    replica.records
      .list()
      .map(({ key }) => key)
      .join()
  return { replica, disk, file, sent, changed, failed, receive, last, answerRead, keys }
}
const scene = (title: string, stored: Stored, run: (node: Awaited<ReturnType<typeof open>>) => Promise<void>) =>
  test(title, () => inFakeTime(1, async () => run(await open(stored))))
const append = (after: number, commit: number, ...entries: Entry[]) => ({
  type: 'append',
  previous: { index: after, term: 1 },
  entries,
  commit,
})
const heartbeat = (commit: number) => ({ type: 'heartbeat', commit, round: 1 })
const change = { key: 'key', version: 0, value: 1 }
const large = 'x'.repeat(140_000)

function watch(request: Promise<unknown>): () => unknown {
  const settled = request.then(
    (value) => value ?? 'done',
    ({ code }) => code,
  )
  return () => (Bun.peek.status(settled) === 'pending' ? 'pending' : Bun.peek(settled))
}

scene(
  'an entry is acknowledged and applied only once that is on disk',
  logOf('ab'),
  async ({ receive, last, keys, file, sent, changed }) => {
    await receive({ ...append(1, 1, entry(2)), to: 'a/0' })
    await receive(append(1, 1, entry(2)), 5)
    expect(last('append-accepted')).toBeUndefined()
    await sleep(50)
    expect(last('append-accepted')).toEqual({ raft: expect.objectContaining({ match: 2 }) })
    await receive(heartbeat(2), 5)
    expect(keys()).toBe('')
    await sleep(50)
    expect([keys(), file.stored.commit, file.stored.base.index]).toEqual(['2', 2, 1])
    const write = spyOn(file, 'append')
    changed.mockClear()
    await receive(heartbeat(2))
    expect(changed).not.toHaveBeenCalled()
    await receive(append(1, 2, entry(2)))
    expect([sent.at(-1)!.raft!.type, write.mock.calls]).toEqual(['append-accepted', []])
  },
)

const restarted = {
  ...logOf('ab'),
  hardState: { term: 1, votedFor: null },
  entries: [entry(2), entry(3), entry(4)],
  commit: 2,
}

scene(
  "a barrier waits for the leader's response and for the entries before it",
  restarted,
  async ({ replica, receive, answerRead, keys, changed }) => {
    const first = watch(replica.barrier())
    replica.input((raft) => raft.step({ ...heartbeat(2), from: 'b/1', to: 'a/1', term: 1 } as never))
    await sleep(50)
    expect([keys(), first(), changed.mock.calls.length]).toEqual(['2', 'pending', 1])
    await answerRead(2)
    const second = watch(replica.barrier())
    expect(first()).toBe('done')
    await answerRead(3)
    const third = watch(replica.barrier())
    await answerRead(4)
    expect(second()).toBe('pending')
    await receive(heartbeat(3))
    expect([second(), third()]).toEqual(['done', 'pending'])
    await sleep(5000)
    expect(third()).toBe('NoQuorum')
  },
)

scene(
  'a write goes to a confirmed leader once, and is unknown without a response',
  logOf('ab'),
  async ({ replica, receive, answerRead, sent }) => {
    const write = watch(replica.commit([change]))
    await receive(heartbeat(1))
    await answerRead(1)
    await receive(append(1, 2, entry(2)))
    expect([write(), sent.filter(({ proposal }) => proposal).length]).toEqual(['pending', 1])
    const read = watch(replica.barrier())
    await replica.stop()
    await sleep(1)
    expect([write(), read(), replica.input(() => 1), jest.getTimerCount()]).toEqual([
      'Unknown',
      'NoQuorum',
      undefined,
      0,
    ])
  },
)

scene(
  'a stop finishes the running write, and sends nothing more',
  logOf('ab'),
  async ({ replica, receive, file, sent }) => {
    await receive(append(1, 2, entry(2, large)), 1)
    await receive(append(2, 2, entry(3)), 1)
    await replica.stop()
    expect([file.stored.entries.length, file.stored.base.index, sent]).toEqual([1, 1, []])
  },
)

scene('a failed write stops the replica', logOf('ab'), async ({ receive, disk, sent, failed }) => {
  disk.isFull = true
  await receive(append(1, 1, entry(2)))
  await receive(heartbeat(1))
  expect([failed.mock.calls.length, sent]).toEqual([1, []])
})

scene(
  'compaction keeps the entries that are not committed or arrive meanwhile',
  logOf('ab'),
  async ({ receive, disk }) => {
    await receive(append(1, 1, entry(2, large), entry(3)))
    await receive(heartbeat(2), 15)
    disk.maxDelayMs = 1
    await receive(append(3, 2, entry(4)))
    expect((await LogFile.open(disk.open()))!.stored).toMatchObject({
      base: { index: 2 },
      entries: [{ index: 3 }, { index: 4 }],
    })
  },
)

scene('a snapshot replaces the records once it is on disk', restarted, async ({ receive, keys, file, sent }) => {
  const [snapshot, records] = [{ ...restarted.base, index: 9 }, JSON.stringify([change])]
  await receive({ type: 'install-snapshot', snapshot }, 5, records)
  expect([keys(), sent]).toEqual(['2', []])
  await sleep(50)
  expect([keys(), file.stored]).toMatchObject(['key', { base: snapshot, records, entries: [], commit: 9 }])
})

scene(
  'a leader reports the outcome of each write, and sends its latest records to a new member',
  logOf('a'),
  async ({ replica, receive, last, keys }) => {
    await sleep(3000)
    expect(replica.raft.status.role).toBe('leader')
    const [outcomes, startMs] = [[] as unknown[], Date.now()]
    for (const value of [large, 1, 'x'.repeat(maxKindBytes)])
      outcomes.push(await replica.commit([{ ...change, value }]).catch(({ code }) => code))
    expect(outcomes).toEqual([3, 'PreconditionFailed', 'TooLarge'])
    expect(Date.now() - startMs).toBeLessThan(1000)
    replica.receive({ proposal: encodeCommand({ id: '', changes: [{ ...change, key: 'other' }] }) })
    replica.input((raft) => raft.proposeConfiguration({ voters: ['a/1'], learners: ['b/1'] }))
    await sleep(3000)
    const { term, previous } = last('append')!.raft as Append
    await receive({ type: 'append-rejected', term, rejected: previous.index, hint: { index: 1, term: 1 } })
    expect([keys(), last('install-snapshot')]).toMatchObject([
      'key,other',
      { raft: { snapshot: { index: replica.raft.status.commit } }, records: JSON.stringify(replica.records.list()) },
    ])
  },
)

scene('an acknowledgement and a commit can come together without a new entry', restarted, async ({ receive, keys }) => {
  await receive(heartbeat(2))
  await receive(append(2, 3, entry(3)))
  expect(keys()).toBe('2,3')
})

scene('a write that is too large is refused without a quorum', restarted, async ({ replica }) => {
  expect(await replica.commit([{ ...change, value: 'x'.repeat(maxKindBytes) }]).catch(({ code }) => code)).toBe(
    'TooLarge',
  )
})

scene('an idle leader keeps sending heartbeats, but slowly', logOf('a'), async ({ replica, sent, receive }) => {
  await replica.barrier()
  await sleep(60_000)
  replica.input((raft) => raft.proposeConfiguration({ voters: ['a/1'], learners: ['b/1'] }))
  await receive({ type: 'append-accepted', term: replica.raft.status.term, match: 3 }, 10_000)
  expect(sent.filter(({ raft }) => raft?.type === 'heartbeat').length).toBeWithin(3, 20)
})
