import { expect, test } from 'bun:test'
import { linkedMembers } from '../framework/peer-rpc.ts'
import { linkedPeers } from '../framework/test/peers.ts'
import { customResourcesBlockedReason, LevelGate } from './level-gate.ts'

test('who keeps custom resources from being served is named, with what to do', () => {
  const nameOf = (key: string) => `server-${key}`
  expect(customResourcesBlockedReason([], nameOf)).toBeUndefined()
  const why = 'custom resources are served once every node runs this release'
  const lagging = ['3', '2'].map((id) => ({ id, isOlder: true }))
  expect(customResourcesBlockedReason(lagging, nameOf)).toBe(`${why}: upgrade server-2, server-3`)
  expect(customResourcesBlockedReason([{ id: '4', isOlder: false }, lagging[1]!], nameOf)).toBe(
    `${why}: upgrade server-2; start server-4 with this release, or remove it with "skein node remove"`,
  )
})

test('a follower names old nodes, and has the level raised only after a snapshot', async () => {
  const { all } = linkedPeers(2, 0)
  while (all.some((peers) => linkedMembers(peers).length < 2)) await Bun.sleep(1)
  const status = { role: 'follower' as const, leader: 's1', featureLevel: 5 }
  let lagging = [{ id: 's3', isOlder: true }]
  const requireLevel = async (level: number, { isDryRun = false } = {}) => {
    if (!isDryRun && lagging.length === 0) status.featureLevel = level
    return lagging
  }
  const gateOn = (node: number) =>
    new LevelGate({
      consensus: { status, requireLevel },
      tunnels: all[node]!.tunnels,
      nameOf: String,
      barrier: async () => {},
    })
  const gate = gateOn(1)
  const outcome = () => gate.require(6, 'it').catch(({ message }: Error) => message)
  expect(await outcome()).toBe('it needs this release on every node: upgrade s1')
  gateOn(0)
  expect(await outcome()).toBe('it needs this release on every node: upgrade s3')
  lagging = []
  gate.takeSnapshot = () => Promise.reject(new Error('the disk is full'))
  expect(await outcome()).toMatch(/the snapshot before it failed: the disk is full/)
  gate.takeSnapshot = async () => `at level ${status.featureLevel}`
  expect([await outcome(), gate.has(6), await outcome()]).toEqual([{ snapshot: 'at level 5' }, true, {}])

  // Another command raises the level first, so the previous release could not restore this snapshot.
  status.featureLevel = 5
  gate.takeSnapshot = async () => `at level ${++status.featureLevel}`
  expect(await outcome()).toEqual({})
})
