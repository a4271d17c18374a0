import { expect, test } from 'bun:test'
import { knownFeatureLevel, previousFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { linkedMembers, PeerCall } from '../framework/peer-rpc.ts'
import { linkedPeers } from '../framework/test/peers.ts'
import { LevelGate, remedyFor } from './level-gate.ts'

test('a follower names the nodes that prevent a level, and has it raised by the leader', async () => {
  const { all } = linkedPeers(2, 0)
  while (all.some((peers) => linkedMembers(peers).length < 2)) await Bun.sleep(1)
  const status = { role: 'follower' as const, leader: 's1', featureLevel: previousFeatureLevel }
  let lagging = ['5', '4', '3'].map((id) => ({ id, isOlder: id !== '5' }))
  const requireLevel = async (level: number, { isDryRun = false } = {}) => {
    if (!isDryRun && lagging.length === 0) status.featureLevel = level
    return lagging
  }
  const consensus = Object.assign(status, { status, requireLevel })
  const [, gate] = all.map(
    ({ tunnels }) => new LevelGate({ consensus, tunnels, nameOf: (id) => `s${id}`, barrier: async () => {} }),
  )
  const remedy = async () => remedyFor(await gate!.raise(knownFeatureLevel), (nodes) => `upgrade ${nodes}`)
  expect(await remedy()).toBe('upgrade s3, s4')
  lagging = lagging.slice(0, 1)
  expect(await remedy()).toContain('the release of s5: start it')
  lagging = []
  expect([await gate!.obstacles(knownFeatureLevel), gate!.isConfirmed]).toEqual([[], false])
  expect([await gate!.raise(knownFeatureLevel), gate!.isConfirmed]).toEqual([[], true])
})

test('a leader that serves only the call of 0.6.0 is an obstacle to the confirmation, and is not asked for it', async () => {
  const { all } = linkedPeers(2, 0)
  while (all.some((peers) => linkedMembers(peers).length < 2)) await Bun.sleep(1)
  const asked: number[] = []
  new PeerCall<{ level: number }, never[]>('require-level', 30_000).serve(all[0]!.tunnels, async ({ level }) => {
    asked.push(level)
    return []
  })
  const status = { role: 'follower' as const, leader: 's1' }
  const consensus = { status, featureLevel: 8, requireLevel: async () => [] }
  const gate = new LevelGate({ consensus, tunnels: all[1]!.tunnels, nameOf: String, barrier: async () => {} })
  expect(await gate.raise(knownFeatureLevel)).toEqual([{ node: 's1', isOlder: true }])
  expect([await gate.raise(previousFeatureLevel), asked]).toEqual([[], [previousFeatureLevel]])
})
