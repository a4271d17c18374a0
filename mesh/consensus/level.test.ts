import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '../../test/lab/failure.ts'
import { knownFeatureLevel as known, previousFeatureLevel as previous } from '../log/codec/feature-level.ts'
import { TestCluster, type TestNode } from './test/cluster.ts'
import type { Lagging } from './voter-controller.ts'

let cluster: TestCluster

beforeEach(async () => {
  cluster = new TestCluster(await mkdtemp(join(tmpdir(), 'skein-level-')))
})
afterEach(async () => {
  await cluster.close()
  await rm(cluster.directory, { recursive: true, force: true })
})

async function raised({ log }: TestNode): Promise<void> {
  while (log.featureLevel < previous) await Bun.sleep(5)
}

test('a single node raises its log to the level of the previous release, and no further', async () => {
  cluster.setMembers('1')
  const node = await cluster.start('1')
  await raised(node)
  await node.log.propose(Buffer.from('x'))
  expect(node.log.featureLevel).toBe(previous)
})

test('an online member with a lower level prevents the automatic raise until it is upgraded', async () => {
  cluster.setMembers('12')
  const leader = await cluster.start('1', { heldLevel: previous - 1 })
  await cluster.start('2', { knownFeatureLevel: previous - 1 })
  await cluster.settled('1/2')
  leader.consensus.heldLevel = undefined
  const lagging = (): Promise<Lagging[]> => leader.consensus.requireLevel(previous, { isDryRun: true })
  while (!(await lagging())[0]?.isOlder) await Bun.sleep(5)
  await leader.log.propose(Buffer.from('x'))
  expect(leader.log.featureLevel).toBeLessThan(previous)
  await cluster.stop('2')
  await raised(await cluster.start('2'))
}, 120_000)

test('an offline member delays the automatic raise only briefly, but still holds back the confirmation', async () => {
  cluster.setMembers('12')
  const leader = await cluster.start('1', { replaceAfterMs: 600_000 })
  await raised(leader)
  expect(await leader.consensus.requireLevel(known)).toEqual([{ id: '2', isOlder: false }])
}, 120_000)

test('a level that is asked for waits for the member that does not know it, until that is off for long', async () => {
  cluster.setMembers('123')
  await cluster.start('1')
  await cluster.start('2')
  await cluster.start('3', { knownFeatureLevel: previous })
  const leader = await cluster.settled('123/')
  const require = async () => (await leader.consensus.requireLevel(known)).map(({ id, isOlder }) => `${id} ${isOlder}`)
  // Until the first reports have come nobody is known to be older.
  while (`${await require()}` !== '3 true') await Bun.sleep(5)
  expect(leader.log.featureLevel).toBeLessThan(known)
  await cluster.stop('3')
  while ((await require()).length > 0) await Bun.sleep(5)
  expect(leader.log.featureLevel).toBe(known)
  await leader.log.propose(Buffer.from('only for the new level'))

  // Its disk knows nothing of that yet: it starts, and goes no further.
  const old = await cluster.start('3', { knownFeatureLevel: previous })
  let refusal = ''
  while (!refusal.includes('the log has stopped')) refusal = await messageOf(old.log.propose(Buffer.from('x')))
  expect(refusal).toContain(`needs feature level ${known}, this build supports ${previous}: upgrade this node`)
  expect(old.blocks.some(({ payload }) => Buffer.from(payload).toString() === 'only for the new level')).toBe(false)
  await leader.log.propose(Buffer.from('the others go on'))

  // A damage repair closes the log while the features still run.
  leader.consensus.awaitOtherQuorum().catch(() => {})
  expect(leader.consensus.featureLevel).toBe(known)
}, 120_000)

test('a level that the leader or another member holds back is raised when both let go', async () => {
  cluster.setMembers('12')
  // A member that starts slowly must not count as lost.
  const leader = await cluster.start('1', { heldLevel: previous, replaceAfterMs: 600_000 })
  const other = await cluster.start('2', { heldLevel: previous })
  await cluster.settled('1/2')
  expect(await leader.consensus.requireLevel(known)).toMatchObject([{ id: '1', isHeld: true }])
  leader.consensus.heldLevel = undefined
  expect(await leader.consensus.requireLevel(known)).toMatchObject([{ id: '2' }])
  other.consensus.heldLevel = undefined
  while ((await leader.consensus.requireLevel(known)).length > 0) await Bun.sleep(5)
  expect(leader.log.featureLevel).toBe(known)
  expect(await leader.consensus.requireLevel(known + 1)).toEqual([{ id: '1', isOlder: true }])
})

test('a member that has just joined holds a level back, however long the leader has led', async () => {
  cluster.setMembers('12')
  const leader = await cluster.start('1', { heldLevel: previous })
  await cluster.settled('1/2')
  leader.consensus.heldLevel = undefined
  // Member 2 never starts, so it is ignored once the leadership is old enough.
  while ((await leader.consensus.requireLevel(known, { isDryRun: true })).length > 0) await Bun.sleep(5)
  cluster.setMembers('123')
  expect(await leader.consensus.requireLevel(known)).toEqual([{ id: '3', isOlder: false }])
})
