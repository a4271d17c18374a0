import { expect, mock, test } from 'bun:test'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import type { Peers } from '../../../framework/peer-rpc.ts'
import { hasHint, reconcileFormat } from './leader.ts'
import { queryNodes } from './peer-rpc.ts'
import { stepsBeforeSwitch } from './shared/overview.ts'

function leader() {
  const cluster = { level: 7, isDiskFull: false, store: new MemoryStore({ clock: systemClock }) }
  const levels = {
    has: (level: number) => cluster.level >= level,
    async require({ level }: { level: number }) {
      if (cluster.isDiskFull) throw new Error('no space for the snapshot')
      cluster.level = level
      return {}
    },
  }
  const setFailure = mock()
  const options = { setFailure, store: cluster.store, levels, nodeName: 's1', term: 3, log: silentLogger }
  const run = (isSupported: boolean, isFinal: boolean) =>
    reconcileFormat({ ...options, isSupported: async () => isSupported, isUpgradeFinal: async () => isFinal })
  return { cluster, run, setFailure }
}

test.each([
  [true, true, 8],
  [true, false, 7],
  [false, true, 7],
])('with support %p and a final upgrade %p, the level becomes %i', async (isSupported, isFinal, level) => {
  const { cluster, run } = leader()
  const requeueMs = await run(isSupported, isFinal)
  expect([cluster.level, requeueMs === undefined]).toEqual([level, level === 8])
})

test('a failed switch is reported until it is no longer due', async () => {
  const { cluster, run, setFailure } = leader()
  cluster.isDiskFull = true
  await expect(run(true, true)).rejects.toThrow('no space')
  await run(false, true)
  expect(setFailure.mock.calls).toEqual([['no space for the snapshot'], [undefined]])
})

test('the hint is written once, holds for one term, and is withdrawn after a downgrade', async () => {
  const { cluster, run } = leader()
  const { store } = cluster
  for (const isSupported of [false, true, true]) await run(isSupported, false)
  expect([store.revision, await hasHint(store, 3), await hasHint(store, 4)]).toEqual([1, true, false])
  await run(false, false)
  expect(await hasHint(store, 3)).toBe(false)
})

test('each node that holds the switch back is named with its remedy', async () => {
  const peers = {
    links: { self: 'self', status: () => ['old', 'slow'].map((peer) => ({ peer, state: 'connected' })) },
    tunnels: { open: (peer: string) => Promise.reject(peer === 'old' ? new UnknownPurposeError() : new Error('late')) },
    members: () => ['self', 'old', 'slow', 'off'].map((name) => ({ name, key: name })),
  } as unknown as Peers
  const nodes = await queryNodes(peers, async () => ({
    state: 'unconfirmed',
    logBytes: 1,
    viewBytes: 1,
    uptimeSeconds: 1,
  }))
  expect(stepsBeforeSwitch(nodes)).toEqual([
    'upgrade old',
    'confirm the upgrade of self with "skein upgrade confirm"',
    'start or reconnect slow, off',
  ])
})
