import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../test/lab/until.ts'
import { TestCluster } from './test/cluster.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-consensus-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

function newCluster(): TestCluster {
  return new TestCluster(mkdtempSync(join(root, 'cluster-')))
}

/** Nodes 1 to 3, which vote. */
async function threeVoters(): Promise<TestCluster> {
  const cluster = newCluster()
  cluster.setMembers('123')
  for (const id of ['1', '2', '3']) await cluster.start(id)
  await cluster.settled('123/')
  return cluster
}

test('a cluster grows, heals and shrinks by itself, and loses nothing', async () => {
  const cluster = newCluster()
  cluster.setMembers('1')
  const first = await cluster.start('1')
  const written: string[] = []
  const write = async (text: string) => {
    written.push(text)
    await [...cluster.nodes.values()].at(-1)!.log.propose(Buffer.from(text))
  }
  // A proposal that is repeated after a change of leader may be committed twice.
  const committed = async (id: string) => [...new Set(await cluster.caughtUp(id))]
  await write('alone')
  cluster.setMembers('12')
  await cluster.start('2')
  expect(await cluster.settled('1/2')).toBe(first)
  await write('two nodes, one voter')
  cluster.setMembers('123')
  await cluster.start('3')
  await cluster.settled('123/')
  await write('three voters')
  cluster.setMembers('1234')
  await cluster.start('4')
  await cluster.settled('123/4')
  await write('and a learner')
  await cluster.stop('1')
  await cluster.settled('234/1')
  await write('one was replaced')
  await cluster.start('1')
  expect(await committed('1')).toEqual(written)
  await cluster.settled('234/1')
  cluster.setMembers('134')
  await cluster.settled('134/')
  await cluster.stop('2')
  await write('one was removed')
  cluster.setMembers('13')
  await Promise.race([cluster.settled('1/3'), cluster.settled('3/1')])
  await cluster.stop('4')
  await write('one voter again')
  for (const id of ['1', '3']) expect(await committed(id)).toEqual(written)
  await cluster.close()
}, 120_000)

test('learners get what is committed from a voter that does not lead, or from each other', async () => {
  const cluster = await threeVoters()
  cluster.setMembers('12345')
  await cluster.start('4')
  await cluster.start('5')
  const leader = await cluster.settled('123/45')
  for (const id of ['4', '5']) {
    const { log } = cluster.nodes.get(id)!
    while (log.feed.peer === undefined) await Bun.sleep(5)
    expect(log.feed.peer).not.toBe(leader.log.leadership.leader!)
    await log.propose(Buffer.from(`of ${id}`))
  }
  for (const id of '12345') expect(await cluster.caughtUp(id)).toEqual(['of 4', 'of 5'])
  await cluster.close()
}, 120_000)

test('five voters when five are asked for, three again, and one', async () => {
  const cluster = await threeVoters()
  cluster.setMembers('12345')
  await cluster.start('4')
  await cluster.start('5')
  await cluster.settled('123/45')
  cluster.wantedVoters = 5
  await (await cluster.settled('12345/')).log.propose(Buffer.from('by five'))
  const written = ['by five']
  for (const wanted of [3, 1] as const) {
    cluster.wantedVoters = wanted
    await (await cluster.settled(wanted)).log.propose(Buffer.from(`by ${wanted}`))
    written.push(`by ${wanted}`)
  }
  for (const id of '12345') expect(await cluster.caughtUp(id)).toEqual(written)
  await cluster.close()
}, 120_000)

test('a leader that ends in order hands over: no election timeout passes', async () => {
  const cluster = await threeVoters()
  const [id] = [...cluster.nodes].find(([, { log }]) => log.leadership.role === 'leader')!
  for (const { log } of cluster.nodes.values()) log.setElectionTimeout(3600_000)
  await cluster.nodes.get(id)!.consensus.close()
  const others = [...cluster.nodes].flatMap(([other, { log }]) => (other === id ? [] : [log]))
  while (others.some(({ leadership: { leader } }) => leader === null || leader === id)) await Bun.sleep(5)
  for (const log of others) log.setElectionTimeout(0)
  await cluster.close()
}, 120_000)

test('the removed leader hands over, and the others go on without it', async () => {
  const cluster = await threeVoters()
  const [id] = [...cluster.nodes].find(([, { log }]) => log.leadership.role === 'leader')!
  const rest = ['1', '2', '3'].filter((other) => other !== id)
  cluster.setMembers(rest.join(''))
  const next = await Promise.race([cluster.settled(`${rest[0]}/${rest[1]}`), cluster.settled(`${rest[1]}/${rest[0]}`)])
  await next.log.propose(Buffer.from('without it'))
  expect(await cluster.caughtUp(rest[0]!)).toEqual(['without it'])
  await cluster.close()
}, 120_000)

test('one wrong clock among three changes nothing, and its node knows how wrong it is', async () => {
  const cluster = newCluster()
  cluster.setMembers('1')
  const hourMs = 3600_000
  // The wrong one is the founder, alone at first: its time is the cluster's.
  const wrong = await cluster.start('1', { aheadMs: -hourMs })
  cluster.setMembers('123')
  await cluster.start('2')
  await cluster.start('3')
  await cluster.settled('123/')
  const isNear = (ms: number | undefined, wanted: number) => ms !== undefined && Math.abs(ms - wanted) < 1000
  while (!isNear(wrong.consensus.status.skewMs, -hourMs)) await Bun.sleep(10)
  for (const id of ['2', '3']) {
    while (!isNear(cluster.nodes.get(id)!.consensus.status.skewMs, 0)) await Bun.sleep(10)
  }
  const beforeMs = Date.now()
  await wrong.log.propose(Buffer.from('x'))
  const { timeMs } = wrong.blocks.at(-1)!
  expect(timeMs).toBeGreaterThan(beforeMs - 1000)
  expect(timeMs).toBeLessThan(Date.now() + 1000)
  await cluster.close()
}, 120_000)

test('of two nodes the one that goes on votes while the other restarts; the elder gets its vote back', async () => {
  const cluster = newCluster()
  cluster.setMembers('1')
  await cluster.start('1')
  cluster.setMembers('12')
  const other = await cluster.start('2')
  const first = await cluster.settled('1/2')
  const isHeir = () => first.log.status.progress.some(({ id, state }) => id === '2' && state !== 'probe')
  while (!isHeir() || first.consensus.status.heldBack.length > 0) await Bun.sleep(5)
  await cluster.stopInOrder('1')
  expect(await cluster.settled('2/1')).toBe(other)
  await other.log.propose(Buffer.from('while it is off'))
  const again = await cluster.start('1')
  expect(await cluster.settled('1/2')).toBe(again)
  await again.log.propose(Buffer.from('when it is back'))
  await cluster.stopInOrder('2')
  await again.log.propose(Buffer.from('without the other'))
  expect(await cluster.caughtUp('1')).toEqual(['while it is off', 'when it is back', 'without the other'])
  await cluster.close()
})

test('a leader that stands down hands leadership to another voter, and no longer counts as alive', async () => {
  const cluster = await threeVoters()
  const leader = await cluster.settled('123/')
  leader.consensus.live()
  const own = leader.consensus.leadership.leader!
  expect(leader.consensus.alive.has(own)).toBe(true)
  await until('another leads', async () => {
    leader.consensus.standDown()
    return ![own, null].includes(leader.consensus.leadership.leader)
  })
  expect(leader.consensus.alive.has(own)).toBe(false)
  await leader.log.propose(Buffer.from('writes go on'))
  await cluster.close()
}, 120_000)

test("a learner's disk speed follows its fsyncs, and one slow write does not decide it", async () => {
  const cluster = newCluster()
  try {
    cluster.setMembers('1')
    const leader = await cluster.start('1')
    cluster.setMembers('12')
    const { log } = await cluster.start('2')
    await until('the learner is fed', () => log.feed.peer !== undefined, 30_000)
    const { fsync, append } = log.durations
    const before = fsync.count
    await leader.log.propose(Buffer.from('sample'))
    await cluster.caughtUp('2')
    expect(fsync.count).toBeGreaterThan(before)
    const slowMs = 600_000
    for (const durations of [fsync, append]) durations.add(slowMs)
    expect(log.writeP99Ms).toBeLessThan(slowMs)
    for (let count = 0; count < 5; count++) fsync.add(slowMs)
    expect(log.writeP99Ms).toBe(slowMs)
  } finally {
    await cluster.close()
  }
}, 120_000)
