import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../test/lab/until.ts'
import { TestCluster } from './test/cluster.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-tree-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

/** Three voters and a spare learner in sites of their own, and a shop with the servers 5, 6 and 7. */
const members = [...'1234567'].map((key) => ({
  key,
  isPublic: false,
  listens: false,
  hasRendezvous: true,
  neighbours: key < '5' ? [] : [...'567'].filter((other) => other !== key),
  isGone: false,
}))

test('a server without a link to any voter writes, reads and is seen alive, also after its gateway and the leader die', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'cluster-')))
  cluster.setMembers('123')
  for (const id of '123') await cluster.start(id)
  await cluster.settled('123/')
  cluster.setMembers('1234567')
  for (const id of '4567') await cluster.start(id)
  await cluster.settled('123/4567')
  for (const { consensus } of cluster.nodes.values()) {
    consensus.tree.planner.setTopology({ members, wantedVoters: 3 })
  }
  const { consensus, log } = cluster.nodes.get('7')!
  const living = setInterval(() => consensus.live(), 100)
  const isSeenAlive = async () => {
    const sinceMs = consensus.clock.monotonicMs()
    const leader = await cluster.settled(3)
    await until('the leader hears 7', async () => (leader.consensus.alive.get('7') ?? 0) > sinceMs)
  }
  await until('7 is fed by its gateway', async () => log.feed.peer === '5')
  await until('7 has only its neighbours', async () => [...consensus.tree.reached].join() === '5,6')
  await log.propose(Buffer.from('through the gateway'))
  await isSeenAlive()
  await isSeenAlive()

  await cluster.stop('5')
  await log.propose(Buffer.from('through the second gateway'))
  await cluster.stop((await cluster.settled(3)).log.leadership.leader!)
  await log.propose(Buffer.from('to the next leader'))
  await isSeenAlive()
  const written = ['through the gateway', 'through the second gateway', 'to the next leader']
  for (const id of '467') expect([...new Set(await cluster.caughtUp(id))]).toEqual(written)
  clearInterval(living)
  await cluster.close()
}, 120_000)

test('the leader feeds two busy learners, which return to their parents when they are quiet', async () => {
  const cluster = new TestCluster(mkdtempSync(join(root, 'cluster-')))
  cluster.setMembers('123')
  for (const id of '123') await cluster.start(id)
  await cluster.settled('123/')
  cluster.setMembers('123456')
  for (const id of '456') await cluster.start(id)
  const { leader } = (await cluster.settled('123/456')).log.leadership
  const learners = [...'456'].map((id) => cluster.nodes.get(id)!)
  const fedByLeader = () => learners.filter(({ log }) => log.feed.peer === leader).length
  const areWithParents = async () => learners.every(({ log }) => ![undefined, leader].includes(log.feed.peer))
  await until('all are fed by their parents', areWithParents)
  for (const { log } of learners) await log.propose(Buffer.alloc(10_000))
  await until('two are fed by the leader', async () => fedByLeader() >= 2)
  for (const { consensus } of learners) consensus.tree.check()
  for (const { log } of learners) await log.propose(Buffer.from('busy'))
  for (const id of '456') expect(await cluster.caughtUp(id)).toContain('busy')
  expect(fedByLeader()).toBe(2)
  await until('all are back with their parents', areWithParents, 100_000)
  await cluster.close()
}, 120_000)
