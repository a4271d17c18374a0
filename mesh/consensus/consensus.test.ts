import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../test/lab/until.ts'
import { TestCluster, type TestNode } from './test/cluster.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-consensus-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

test('a newcomer gets the operations from a peer, and one that was stopped opens what it has', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'a-')))
  const first = await cluster.start('1')
  for (let at = 0; at < 300; at++) await first.log.propose(Buffer.from(`p${at}`))
  first.log.changeMembers({ voters: ['1'], learners: ['2'] })
  const second = await cluster.start('2')
  expect(second.log.length).toBe(first.log.length)
  expect(second.log.status.configuration.voters).toEqual([])
  await second.log.propose(Buffer.from('from the newcomer'))
  expect(await cluster.caughtUp('2')).toEqual(await cluster.caughtUp('1'))
  await cluster.stop('2')
  await first.log.propose(Buffer.from('meanwhile'))
  await cluster.start('2')
  expect((await cluster.caughtUp('2')).at(-1)).toBe('meanwhile')
  await cluster.close()
}, 120_000)

test('a newcomer waits for a peer, and closing ends the wait', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'b-')))
  const waiting = cluster.start('2')
  await cluster.stop('2')
  const outcome = await waiting.then(
    () => 'open',
    (error: Error) => error.message,
  )
  expect(outcome).toBe('consensus is closed')
  await cluster.close()
}, 120_000)

test('a member with the log of another cluster, or of another generation, is refused on both ends', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'c-')))
  const first = await cluster.start('1')
  const other = await cluster.start('2', { cluster: 'another', isFounder: true })
  const older = await cluster.start('3', { generation: 2, isFounder: true })
  await first.log.propose(Buffer.from('x'))
  const refused = async (node: TestNode, id: string): Promise<string> => {
    for (;;) {
      const refusal = node.consensus.status.refused.find((one) => one.id === id)
      if (refusal !== undefined) return refusal.reason
      await Bun.sleep(5)
    }
  }
  expect(await refused(first, '2')).toContain('of cluster another')
  expect(await refused(first, '3')).toContain('our log is from before the cluster was restored')
  expect(await refused(other, '1')).toContain('of cluster k')
  expect(await refused(older, '1')).toContain('its log is from before the cluster was restored')
  await cluster.close()
}, 120_000)

test('what metrics tell: elections, how long the disk takes, how far the log is', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'metrics-')))
  const { consensus, log } = await cluster.start('1')
  for (let at = 0; at < 3; at++) await log.propose(Buffer.from(`p${at}`))
  const { elections, commit, applied } = consensus.status
  expect(elections).toEqual({ campaigns: 1, leaders: 1 })
  expect([commit, applied]).toEqual([log.length, log.length])
  const { fsync, append } = consensus.durations
  for (const durations of [fsync, append]) {
    expect(durations.count).toBeGreaterThan(3)
    expect(durations.sumMs).toBeGreaterThan(0)
  }
  await cluster.close()
}, 120_000)

test('the leader hears which nodes work, and of each when it last said so', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'alive-')))
  const first = await cluster.start('1')
  cluster.setMembers('12')
  const second = await cluster.start('2')
  await cluster.settled('1/2')
  expect([...first.consensus.alive.keys()]).toEqual([])
  const beginMs = first.consensus.clock.monotonicMs()
  first.consensus.live()
  second.consensus.live()
  while (!first.consensus.alive.has('2')) await Bun.sleep(5)
  expect([...first.consensus.alive.keys()].sort()).toEqual(['1', '2'])
  for (const atMs of first.consensus.alive.values()) expect(atMs).toBeGreaterThanOrEqual(beginMs)
  // Who does not lead is told nothing.
  expect([...second.consensus.alive.keys()]).toEqual(['2'])
  for (const id of '123') expect(first.consensus.aliveMs(id)).toBe(first.consensus.alive.get(id))
  await cluster.close()
}, 120_000)

test('a cluster starts under a leader whose clock is two years ahead: its first stamp is right all the same', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'ahead-')))
  const first = await cluster.start('1')
  cluster.setMembers('123')
  await cluster.start('2')
  await cluster.start('3')
  await cluster.settled(3)
  await first.log.propose(Buffer.from('all'))
  await cluster.caughtUp('2')
  await cluster.stop('2')
  // Node 2 lacks this, so that it cannot lead.
  await first.log.propose(Buffer.from('without the second'))
  await cluster.caughtUp('3')
  await cluster.stop('3')
  await cluster.stop('1')
  const ahead = await cluster.start('1', { aheadMs: 2 * 365 * 24 * 3_600_000 })
  const second = await cluster.start('2')
  const written = ahead.log.propose(Buffer.from('first')).then(() => true)
  while (!(await Promise.race([written, Bun.sleep(2)]))) {
    // Nor do others take their time from a leader that has compared its clock with none.
    expect(second.consensus.clock.nowMs()).toBeLessThan(Date.now() + 1000)
  }
  await cluster.caughtUp('1')
  expect(ahead.log.status.role).toBe('leader')
  expect(ahead.blocks.at(-1)!.timeMs).toBeLessThan(Date.now() + 1000)
  await cluster.close()
}, 120_000)

test('time that was stamped ahead is set back, while others write, and stays so after a new start', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'back-')))
  const wrong = await cluster.start('1', { aheadMs: 2 * 365 * 24 * 3_600_000 })
  await wrong.log.propose(Buffer.from('ahead'))
  await cluster.caughtUp('1')
  expect(wrong.blocks.at(-1)!.timeMs).toBeGreaterThan(Date.now() + 1e9)
  await cluster.stop('1')
  const first = await cluster.start('1')
  await cluster.caughtUp('1')
  // A single server has no other clock to compare with.
  expect(first.consensus.status.skewMs).toBeLessThan(-1e9)
  cluster.setMembers('12')
  const second = await cluster.start('2')
  const leader = await cluster.settled('1/2')
  await leader.log.propose(Buffer.from('still ahead'))
  await until(
    'the second has taken over the wrong time',
    () => second.consensus.clock.offsetMs > 1e9 && second.consensus.clock.isAnchored,
  )
  const setBack = () => leader.consensus.setTimeBack().then(Boolean, () => false)
  // Not before the other has said what its build knows.
  while (!(await setBack())) await Bun.sleep(20)
  await Promise.all([first, second].flatMap(({ log }) => ['x', 'y', 'z'].map((text) => log.propose(Buffer.from(text)))))
  await cluster.caughtUp('1')
  await cluster.caughtUp('2')
  for (const { blocks } of [first, second]) expect(blocks.at(-1)!.timeMs).toBeLessThan(Date.now() + 1000)
  expect(leader.consensus.clock.nowMs()).toBeLessThan(Date.now() + 1000)
  await until('the second follows', () => Math.abs(second.consensus.status.skewMs!) < 1000, 30_000)
  await cluster.stop('2')
  await cluster.stop('1')
  const again = await cluster.start('1')
  expect(again.log.timeMs).toBeLessThan(Date.now() + 1000)
  await cluster.close()
}, 120_000)
