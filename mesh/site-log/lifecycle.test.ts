/** How one SiteLog begins, replaces and leaves its log. The test plays the other servers; site-log.test.ts has real ones. */
import { afterEach, expect, jest, mock, spyOn, test } from 'bun:test'
import { inFakeTime } from '../branch/test/fake-time.ts'
import { MemoryDisk } from '../branch/test/memory-disk.ts'
import { sleep } from '../branch/test/sleep.ts'
import { nextFork } from './history.ts'
import { LogFile, type Stored } from './log-file.ts'
import type { Envelope } from './message.ts'
import { Replica } from './replica.ts'
import { SiteLog } from './site-log.ts'
import { empty, entry, logOf } from './test/stored.ts'
import { VoteController } from './vote-controller.ts'

afterEach(() => void mock.restore())

async function open(stored: Stored) {
  const [disk, changed, listen, send, claim] = [new MemoryDisk(() => 0.99), mock(), mock(), mock(), mock()]
  await LogFile.create(disk.open(), stored)
  const log = await SiteLog.open({
    site: 'shop',
    self: 'a',
    members: () => ['a', 'b', '0'],
    weightOf: () => 0,
    changed,
    disk: disk.open(),
    transport: { listen, send },
    arbiter: (name) => (name ? { name, silentForMs: 0, claim } : undefined),
    clock: { nowMs: () => Date.now(), monotonicMs: () => Date.now() },
    log: { info() {}, warn() {}, error() {} } as never,
  })
  /** A write takes 10 ms. */
  const hear = (more: Partial<Envelope> = {}, waitMs = 50) => {
    listen.mock.lastCall![0]({
      site: 'shop',
      from: 'b/1',
      generation: 1,
      fork: 0,
      hasLog: true,
      isLeaving: false,
      ...more,
    })
    return sleep(waitMs)
  }
  /** The nodes to which it introduces itself meanwhile. */
  const greeted = async (during: () => unknown = () => sleep(1000)) => {
    send.mockClear()
    await during()
    return send.mock.calls.flatMap(([node, { raft }]) => (raft ? [] : node)).join('')
  }
  return { log, disk, changed, send, claim, hear, greeted }
}
const scene = (title: string, stored: Stored, run: (node: Awaited<ReturnType<typeof open>>) => Promise<unknown>) =>
  test(title, () => inFakeTime(1, async () => void (await run(await open(stored)))))
const append = {
  raft: {
    type: 'append',
    from: 'b/1',
    to: 'a/1',
    term: 1,
    previous: { index: 1, term: 1 },
    entries: [entry(2)],
    commit: 2,
  },
} as const

for (const other of [{ site: 'other' }, { id: 'b/1' }])
  scene(`a file with ${JSON.stringify(other)} is not used`, { ...logOf('a'), ...other }, async ({ log }) =>
    expect(log.status.hasLog).toBe(false),
  )

for (const hasLog of [true, false])
  scene(
    `only responses of all servers prove that they have no log; own log: ${hasLog}`,
    hasLog ? logOf('ab') : empty,
    async ({ log, hear, greeted, send }) => {
      expect([await greeted(), send.mock.lastCall![1]]).toMatchObject(['b0', { hasLog, isLeaving: false }])
      for (const message of [{ hasLog: false }, { from: '0/1' }]) {
        await hear(message)
        expect([log.membersWithoutLog, log.hasOnlyCopy]).toEqual([undefined, false])
      }
      await hear({ from: '0/1', hasLog: false })
      expect([log.membersWithoutLog, log.hasOnlyCopy]).toEqual([hasLog ? undefined : ['a/1', 'b/1', '0/1'], hasLog])
    },
  )

scene(
  'only the founder of the latest generation begins a log, and only once',
  empty,
  async ({ log, hear, greeted, changed }) => {
    for (const act of [() => log.takeOver(), () => log.follow(1, 'b/1'), () => log.follow(0, 'a/1')]) {
      await act()
      expect(log.status.hasLog).toBe(false)
    }
    await log.follow(2, 'a/1')
    expect(log.status).toMatchObject({ generation: 2, hasLog: true })
    await log.barrier()
    await log.follow(2, 'a/1')
    expect([log.status.leader, changed.mock.calls.length > 0]).toEqual(['a', true])
    await hear({ generation: 2 })
    expect(await greeted()).toBe('0')
    await log.takeOver()
    expect(log.status.fork).toBe(nextFork(0, 'person', 1))
  },
)

scene('a founder whose file has changed meanwhile begins no log', empty, async ({ log, disk }) => {
  disk.files.clear()
  await LogFile.create(disk.open(), logOf('b'))
  await log.follow(1, 'a/1')
  expect(log.status.voters).toEqual(['b'])
})

scene(
  'messages of another site or an earlier history are refused, and a later history ends the log',
  logOf('b'),
  async ({ log, hear, greeted, changed }) => {
    await hear({ ...append, site: 'other' })
    expect([await greeted(() => hear({ ...append, generation: 0 })), log.records.list()]).toEqual(['b', []])
    await hear(append)
    expect([await greeted(), log.status.leader, log.records.list().length]).toEqual(['', 'b', 1])
    changed.mockClear()
    void hear({ fork: 48 })
    expect([log.status.leader, await greeted(() => hear({ generation: 0 }))]).toEqual([undefined, ''])
    expect([log.status, log.id, changed.mock.calls.length]).toMatchObject([{ fork: 48, hasLog: false }, 'a/1', 1])
  },
)

scene('a takeover includes the write that is under way', logOf('ab'), async ({ log, hear }) => {
  await hear(append, 1)
  await log.takeOver()
  expect(log.records.list()).toHaveLength(1)
})

scene("a log that contradicts the leader's is given up together with its vote", logOf('ab'), async ({ log, hear }) => {
  spyOn(Replica.prototype, 'receive').mockImplementationOnce(() => expect.unreachable())
  await hear(append)
  expect([log.status.hasLog, log.id === 'a/1']).toEqual([false, false])
})

scene(
  'a server stays out from a failed write until a later write succeeds',
  logOf('ab'),
  async ({ log, disk, hear, greeted, changed }) => {
    disk.isFull = true
    await hear(append)
    expect([log.status.leader, changed.mock.calls.length]).toEqual([undefined, 1])
    expect(await greeted(() => hear({ generation: 0 }, 7000))).toBe('')
    disk.isFull = false
    await hear({ fork: 48 }, 2000)
    expect(log.status.error).toContain('ENOSPC')
    await sleep(4000)
    expect(log.status).toMatchObject({ error: undefined, fork: 48 })
  },
)

for (const afterMs of [0, 5])
  scene(
    `a stop ${afterMs} ms into a takeover leaves nothing running`,
    logOf('ab'),
    async ({ log, disk, hear, greeted }) => {
      void log.takeOver()
      if (afterMs) await sleep(afterMs)
      await log.stop()
      expect([jest.getTimerCount(), disk.files.has('log.replaced')]).toEqual([0, afterMs > 0])
      expect(await greeted(() => hear({ generation: 0 }))).toBe('')
    },
  )

const paired = logOf('ab')
Object.assign(paired.base.configuration, { pairing: { id: 1, arbiter: 'router' } })
for (const cause of ['follower', 'person'] as const)
  scene(
    `the router's grant applies only to the log that claimed it: ${cause}`,
    paired,
    async ({ log, claim, disk, greeted }) => {
      claim.mockReturnValue(sleep(5000).then(() => true))
      await sleep(2500)
      disk.maxDelayMs = 400
      if (cause === 'person') expect(await greeted(() => log.takeOver())).toBe('')
      await sleep(4000)
      expect(log.status.fork).toBe(nextFork(0, cause, 1))
    },
  )

for (const [voters, isLeaving, waits] of [
  ['ab', false, true],
  ['ab', true, false],
  ['b', false, false],
  ['ab0', false, false],
] as const)
  scene(
    `a graceful stop with the voters ${voters} and a leaving partner (${isLeaving}) waits: ${waits}`,
    logOf(voters),
    async ({ log, hear, send }) => {
      await hear({ ...append, isLeaving }, 1)
      const [startMs, left] = [Date.now(), log.leave()]
      expect(send.mock.calls.some(([, envelope]) => envelope.isLeaving)).toBe(waits)
      await left
      expect([Date.now() - startMs, jest.getTimerCount()]).toEqual([waits ? 3000 : 9, 0])
    },
  )

scene("a partner's notice that it is leaving is acted on at once", logOf('ab'), async ({ hear }) => {
  const check = spyOn(VoteController.prototype, 'check')
  for (const message of [{}, { ...append, isLeaving: true }, { isLeaving: true }]) await hear(message)
  expect(check).toHaveBeenCalledTimes(1)
})
