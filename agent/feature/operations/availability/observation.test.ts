import { expect, test } from 'bun:test'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { type Silence, SilentServers } from './silent-servers.ts'
import { type PodFacts, type Server, type WorkloadState, workloadState } from './workload-state.ts'

const pod = (...holding: string[]): Pod => ({
  metadata: { uid: 'p' },
  spec: { nodeName: 's2', containers: [] },
  status: { conditions: holding.map((type) => ({ type, status: 'True' })) },
})
const [ready, marked] = [pod('Ready', 'ContainersReady'), pod('ContainersReady')]

test.each<[string, Pod, Server, Partial<PodFacts>, WorkloadState['state']]>([
  ['a ready pod', ready, 'heard', {}, 'serving'],
  ['a dead server whose pod is still ready in the API', ready, 'lost', {}, 'down'],
  ['a pod that crashed in a site without quorum', ready, 'heard', { reportedReadiness: () => false }, 'down'],
  ['an outdated API', ready, 'heard', { isApiCurrent: false }, 'unknown'],
  ['an own pod that the worker has not seen since the boot', ready, 'own', {}, 'unknown'],
  ['a running server without an agent', marked, 'heard', { lacksStatus: () => true }, 'unknown'],
  ['a pod in another site', ready, 'remote', {}, 'unknown'],
  ['a pod that is not ready', pod(), 'heard', {}, 'down'],
])('%s', (_, one, server, more, state) => {
  const facts = {
    serverOf: () => server,
    reportedReadiness: () => undefined,
    lacksStatus: () => false,
    isApiCurrent: true,
  }
  expect(workloadState([one], { ...facts, ...more }).state).toBe(state)
})

test.each<[Silence['finding'], boolean, boolean, number | undefined]>([
  ['agent', true, true, undefined],
  ['lost', false, true, undefined],
  ['unwitnessed', false, false, 9000],
])('a silent neighbour is found to be %s', async (finding, hasResponded, hasWitness, disconnectedMs) => {
  const decided = Promise.withResolvers<void>()
  const prober = {
    ask() {},
    close() {},
    hasAddress: () => false,
    collect: () => [{ name: 's2', hasResponded, hasWitness }],
  }
  const servers = new SilentServers({
    nowMs: () => 10_000,
    changed: decided.resolve,
    log: silentLogger,
    openProber: () => prober,
  })
  servers.set([{ name: 's2', address: '192.168.1.3', silentForMs: 1000 }])
  await decided.promise
  await servers.stop()
  expect(servers.silences.get('s2')).toMatchObject({ finding, heardMs: hasResponded ? 10_000 : 9000 })
  expect(servers.disconnectedMs).toBe(disconnectedMs as number)
})
