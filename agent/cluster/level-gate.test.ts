import { expect, test } from 'bun:test'
import { linkedMembers } from '../framework/peer-rpc.ts'
import { levelUse } from '../framework/state/declaration.ts'
import { linkedPeers } from '../framework/test/peers.ts'
import { LevelGate } from './level-gate.ts'

test('controllers learn what prevents a level, and share one snapshot', async () => {
  const status = { role: 'leader' as const, leader: 's1', featureLevel: 2 }
  let lagging = ['4', '3', '2'].map((id) => ({ id, isOlder: id !== '4' }))
  const requireLevel = async (level: number, { isDryRun = false } = {}) => {
    if (!isDryRun) status.featureLevel = level
    return lagging
  }
  const { tunnels } = linkedPeers(1, 0).all[0]!
  const gate = new LevelGate({
    consensus: Object.assign(status, { status, requireLevel }),
    tunnels,
    nameOf: (id) => `s${id}`,
    barrier: async () => {},
  })
  const [first, second] = [levelUse(3, 'it'), levelUse(4, 'it')]
  expect(await gate.tryRaise(first)).toEndWith(
    'upgrade s2, s3; start s4 with this release, or remove it with "skein node remove"',
  )
  lagging = []
  expect(await gate.tryRaise(first)).toContain('still starting')
  const takenAt: number[] = []
  gate.takeSnapshot = async () => {
    if (takenAt.push(status.featureLevel) > 1) throw new Error('the disk is full')
    return 'name'
  }
  expect(await Promise.all([gate.tryRaise(first), gate.tryRaise(first)])).toEqual([undefined, undefined])
  for (const use of [second, second]) expect(await gate.tryRaise(use)).toEndWith('the disk is full')
  expect([takenAt, status.featureLevel]).toEqual([[2, 3], 3])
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
      consensus: Object.assign(status, { status, requireLevel }),
      tunnels: all[node]!.tunnels,
      nameOf: String,
      barrier: async () => {},
    })
  const gate = gateOn(1)
  const outcome = () => gate.require(levelUse(6, 'it')).catch(({ message }: Error) => message)
  expect(await outcome()).toBe('it needs this release on every node: upgrade s1')
  gateOn(0)
  expect(await outcome()).toBe('it needs this release on every node: upgrade s3')
  lagging = []
  gate.takeSnapshot = () => Promise.reject(new Error('the disk is full'))
  expect(await outcome()).toMatch(/the backup before it failed: the disk is full/)
  gate.takeSnapshot = async () => `at level ${status.featureLevel}`
  expect([await outcome(), gate.has(6), await outcome()]).toEqual([{ snapshot: 'at level 5' }, true, {}])

  // Another command raises the level first, so the previous release could not restore this snapshot.
  status.featureLevel = 5
  gate.takeSnapshot = async () => `at level ${++status.featureLevel}`
  expect(await outcome()).toEqual({})
})

test.each(['by hand', 'by skein upgrade'])(
  'existing objects raise the level only when an upgrade %s is confirmed',
  async (how) => {
    const status = { role: 'leader' as const, leader: 's1', featureLevel: 8 }
    let lagging = [{ id: 's2', isOlder: true }]
    const requireLevel = async (level: number, { isDryRun = false } = {}) => {
      if (!isDryRun && lagging.length === 0) status.featureLevel = level
      return lagging
    }
    const gate = new LevelGate({
      consensus: Object.assign(status, { status, requireLevel }),
      tunnels: linkedPeers(1, 0).all[0]!.tunnels,
      nameOf: String,
      barrier: async () => {},
    })
    const backups: number[] = []
    gate.takeSnapshot = async () => String(backups.push(status.featureLevel))
    expect(await gate.confirmUpgrade()).toBe(false)
    const use = levelUse(10, 'it')
    gate.automaticUse = use
    expect(await gate.awaitsConfirmation()).toBe(false)
    await expect(gate.confirmUpgrade()).rejects.toThrow('upgrade s2')

    lagging = []
    expect(await gate.tryRaise(use)).toContain('skein upgrade confirm')
    await expect(gate.require(levelUse(10, 'a new volume'))).rejects.toThrow('skein upgrade confirm')
    await gate.require(levelUse(9, 'a feature of the previous release'))
    expect([status.featureLevel, await gate.awaitsConfirmation()]).toEqual([9, true])

    if (how === 'by hand') expect(await gate.confirmUpgrade()).toBe(true)
    else gate.isUpgradeFinal = async () => true
    expect(await gate.tryRaise(use)).toBeUndefined()
    expect([status.featureLevel, backups, await gate.awaitsConfirmation()]).toEqual([10, [8, 9], false])
  },
)
