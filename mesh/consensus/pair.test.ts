import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../test/lab/until.ts'
import { snapshot } from '../log/codec/fields.ts'
import { type Claim, type Grant, grantAfter, routerArbiter } from '../pair/arbiter.ts'
import { TestCluster } from './test/cluster.ts'

setDefaultTimeout(180_000)

const clusters: TestCluster[] = []
afterAll(async () => {
  for (const cluster of clusters) {
    await cluster.close()
    rmSync(cluster.directory, { recursive: true, force: true })
  }
})

class TestArbiter {
  silentForMs = 0
  grant: Grant | undefined
  /** The nodes that it responds to. */
  reachedBy = ''

  constructor(readonly name: string) {}

  async claim({ pairing, claimant }: Claim): Promise<boolean> {
    if (!this.reachedBy.includes(claimant)) throw new Error('no response')
    if (this.name === routerArbiter) return true
    const grant = grantAfter(this.grant, { pairing: pairing.id, to: claimant })
    this.grant = grant ?? this.grant
    return grant !== undefined
  }
}

async function startPair(name = 'witness'): Promise<{ cluster: TestCluster; arbiter: TestArbiter }> {
  const arbiter = new TestArbiter(name)
  const cluster = new TestCluster(mkdtempSync(join(tmpdir(), 'skein-pair-')))
  clusters.push(cluster)
  cluster.arbiter = arbiter
  cluster.setMembers('12')
  await cluster.start('1')
  await cluster.start('2')
  await write(cluster, '12/', 'both')
  return { cluster, arbiter }
}

const write = async (cluster: TestCluster, voters: string, text: string) =>
  (await cluster.settled(voters)).log.propose(Buffer.from(text))
const restart = (cluster: TestCluster, id: string) => cluster.start(id, { isFounder: false })

async function loseLog(cluster: TestCluster, id: string): Promise<void> {
  await cluster.stop(id)
  rmSync(join(cluster.directory, id), { recursive: true })
  await restart(cluster, id)
}

/** Proposals may be repeated. */
async function expectEverywhere(cluster: TestCluster, texts: string[]): Promise<void> {
  for (const id of cluster.nodes.keys()) expect([...new Set(await cluster.caughtUp(id))]).toEqual(texts)
}

test.concurrent('a pair survives the loss of its leader, and then of the log of its follower', async () => {
  const { cluster, arbiter } = await startPair()
  arbiter.reachedBy = '2'
  cluster.links.cut('1')
  await write(cluster, '2/1', 'alone')
  arbiter.reachedBy = '12'
  cluster.links.heal('1')
  await cluster.settled('12/')
  await loseLog(cluster, '1')
  await write(cluster, '12/', 'again')
  await expectEverywhere(cluster, ['both', 'alone', 'again'])
})

test.concurrent('a graceful stop of either needs no arbiter, and uses up the pairing if there is one', async () => {
  const { cluster, arbiter } = await startPair()
  await cluster.stopInOrder('1')
  await write(cluster, '2/1', 'without the leader')
  await restart(cluster, '1')
  const { pairing } = (await cluster.settled('12/')).log.status.configuration
  await new Promise<void>((checked) => cluster.nodes.get('2')!.consensus.onCheck(checked))
  arbiter.reachedBy = '2'
  await cluster.stopInOrder('1')
  expect(cluster.nodes.get('2')!.log.status.configuration.voters).toEqual(['2'])
  await until('the pairing is used up', () => arbiter.grant?.pairing === pairing!.id)
})

test.concurrent('if both stop and keep the pairing, the first to stop can start alone', async () => {
  const { cluster, arbiter } = await startPair()
  arbiter.reachedBy = '12'
  for (const [id, { consensus }] of cluster.nodes)
    consensus.pair.setSitePair({ partner: id === '1' ? '2' : '1', isPreferred: id === '2', keepsPairing: true })
  await cluster.stopInOrder('1')
  const { consensus, log } = cluster.nodes.get('2')!
  for (let count = 0; count < 10; count++) await new Promise<void>((checked) => consensus.onCheck(checked))
  expect(log.status.configuration.voters).toEqual(['1', '2'])
  await cluster.stopInOrder('2')
  await restart(cluster, '1')
  await write(cluster, '1/2', 'morning')
  await expectEverywhere(cluster, ['both', 'morning'])
})

test.concurrent('a pair ends with a silent arbiter, a third node, or the removal of its leader', async () => {
  const { cluster, arbiter } = await startPair()
  arbiter.silentForMs = 60_000
  await cluster.settled(1)
  arbiter.silentForMs = 0
  await cluster.settled('12/')
  cluster.setMembers('123')
  await cluster.settled('12/3')
  await cluster.start('3')
  expect((await cluster.settled('123/')).log.status.configuration.pairing).toBeUndefined()
  cluster.setMembers('12')
  const other = (await cluster.settled('12/')).log.status.leader === '1' ? '2' : '1'
  cluster.setMembers(other)
  await write(cluster, `${other}/`, 'last')
})

test.concurrent('if both continue by the router, they exchange nothing, and the former leader wins', async () => {
  const { cluster, arbiter } = await startPair(routerArbiter)
  await cluster.stopInOrder('1')
  await restart(cluster, '1')
  const winner = await cluster.settled('12/')
  await new Promise<void>((checked) => winner.consensus.onCheck(checked))
  arbiter.reachedBy = '12'
  cluster.links.cut('1')
  await Promise.all([write(cluster, '2/1', 'kept'), write(cluster, '1/2', 'lost')])
  arbiter.reachedBy = ''
  const { term } = winner.log.status
  // The restart gives the loser the higher term.
  await cluster.stop('1')
  const loser = await restart(cluster, '1')
  expect(await loser.consensus.pair.overruled).toBe('2')
  await write(cluster, '1/2', 'lost too')
  expect(winner.consensus.status).toMatchObject({ role: 'leader', term, refused: [{ id: '1' }] })
  await loseLog(cluster, '1')
  const { configuration } = (await cluster.settled('12/')).log.status
  await expectEverywhere(cluster, ['both', 'kept'])

  expect(configuration).toMatchObject({ pairing: { arbiter: routerArbiter }, fork: { by: '2', wasLeader: true } })
  const base = { index: 1, term: 1, configuration }
  expect(snapshot.decode(snapshot.encode(base), 'base')).toEqual(base)
})

test.concurrent('a partner without a log is readmitted although the router grants nothing', async () => {
  const { cluster } = await startPair(routerArbiter)
  await new Promise<void>((checked) => cluster.nodes.get('1')!.consensus.onCheck(checked))
  await loseLog(cluster, '2')
  await expectEverywhere(cluster, ['both'])
})

test.concurrent('a server that was off does not continue because its partner has lost its log', async () => {
  const { cluster, arbiter } = await startPair(routerArbiter)
  arbiter.reachedBy = '1'
  await cluster.stop('2')
  await write(cluster, '1/2', 'missed')
  await cluster.stop('1')
  rmSync(join(cluster.directory, '1'), { recursive: true })
  const { consensus, log } = await restart(cluster, '2')
  // It waits for readmission until the cluster closes.
  restart(cluster, '1').catch(() => {})
  await until('the partner reports that it has no log', () => consensus.pair.isLeaving('1'))
  for (let count = 0; count < 20; count++) await new Promise<void>((checked) => consensus.onCheck(checked))
  expect(log.status).toMatchObject({ leader: null, configuration: { voters: ['1', '2'] } })
})
