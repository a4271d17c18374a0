import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '../../test/lab/failure.ts'
import { TestCluster } from './test/cluster.ts'

let cluster: TestCluster

beforeEach(async () => {
  cluster = new TestCluster(await mkdtemp(join(tmpdir(), 'skein-level-')))
})
afterEach(async () => {
  await cluster.close()
  await rm(cluster.directory, { recursive: true, force: true })
})

test('a level that is asked for waits for the member that does not know it, until that is off for long', async () => {
  cluster.setMembers('123')
  await cluster.start('1', { knownFeatureLevel: 2 })
  await cluster.start('2', { knownFeatureLevel: 2 })
  await cluster.start('3', { knownFeatureLevel: 1 })
  const leader = await cluster.settled('123/')
  const require = async () => (await leader.consensus.requireLevel(2)).map(({ id, isOlder }) => `${id} ${isOlder}`)
  // Until the first reports have come nobody is known to be older.
  while (`${await require()}` !== '3 true') await Bun.sleep(5)
  expect(leader.log.featureLevel).toBe(1)
  await cluster.stop('3')
  while ((await require()).length > 0) await Bun.sleep(5)
  expect(leader.log.featureLevel).toBe(2)
  await leader.log.propose(Buffer.from('only for level 2'))

  // Its disk knows nothing of that yet: it starts, and goes no further.
  const old = await cluster.start('3', { knownFeatureLevel: 1 })
  let refusal = ''
  while (!refusal.includes('the log has stopped')) refusal = await messageOf(old.log.propose(Buffer.from('x')))
  expect(refusal).toMatch(/needs feature level 2, this build supports 1: upgrade this node/)
  expect(old.blocks.some(({ payload }) => Buffer.from(payload).toString() === 'only for level 2')).toBe(false)
  await leader.log.propose(Buffer.from('the others go on'))

  // A damage repair closes the log while the features still run.
  leader.consensus.awaitOtherQuorum().catch(() => {})
  expect(leader.consensus.featureLevel).toBe(2)
}, 120_000)

test('a level that the leader or another member holds back is raised when both let go', async () => {
  cluster.setMembers('12')
  // A member that starts slowly must not count as lost.
  const leader = await cluster.start('1', { heldLevel: 1, replaceAfterMs: 600_000 })
  const other = await cluster.start('2', { heldLevel: 1 })
  await cluster.settled('1/2')
  expect(await leader.consensus.requireLevel(2)).toMatchObject([{ id: '1', isHeld: true }])
  leader.consensus.heldLevel = undefined
  expect(await leader.consensus.requireLevel(2)).toMatchObject([{ id: '2' }])
  other.consensus.heldLevel = undefined
  while ((await leader.consensus.requireLevel(2)).length > 0) await Bun.sleep(5)
  expect(leader.log.featureLevel).toBe(2)
})

test('a member that has just joined holds a level back, however long the leader has led', async () => {
  cluster.setMembers('12')
  const leader = await cluster.start('1', { heldLevel: 1 })
  await cluster.settled('1/2')
  leader.consensus.heldLevel = undefined
  // Member 2 never starts, so it is ignored once the leadership is old enough.
  while ((await leader.consensus.requireLevel(2, { isDryRun: true })).length > 0) await Bun.sleep(5)
  cluster.setMembers('123')
  expect(await leader.consensus.requireLevel(2)).toEqual([{ id: '3', isOlder: false }])
})
