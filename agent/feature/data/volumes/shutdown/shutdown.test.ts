/** test/storage/planned-stop.long.ts runs the real steps. */
import { expect, test } from 'bun:test'
import { type ReplicatedVolume, siteOwnerAnnotation, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { copied, mirrored, outdated, specOf } from '../decision/test/samples.ts'
import type { StopState } from './peer-rpc.ts'
import { planShutdown, type ShutdownFacts } from './plan.ts'
import { runShutdown, type ShutdownSteps } from './sequence.ts'

const volume = (name: string, status = copied): ReplicatedVolume => ({
  metadata: { name, annotations: { [siteOwnerAnnotation]: '{"site":"a"}' } },
  spec: { ...specOf(1, status.mirror ? 'mirrored' : 'copied'), claim: { namespace: 'shop', name, uid: name } },
  status,
})
const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: '1', controller: true }]
const pod = (...claims: string[]): Pod => ({
  metadata: { namespace: 'shop', name: 'db-0', uid: '2', ownerReferences },
  spec: {
    containers: [{ name: 'db', image: 'db:1' }],
    volumes: claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  },
})
const allocatable = { pods: '10' }
const standby: Node = {
  metadata: { name: 'a2', labels: { 'skein.local/site': 'a' } },
  status: { allocatable, images: [{ names: ['db:1'] }] },
}
const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'disk', operator: 'Exists' }] }] } }
const facts: ShutdownFacts = {
  volumes: [volume('data', mirrored), volume('idle'), volume('wal')],
  ownPods: [pod('data', 'wal')],
  nodes: [standby],
  pods: [],
  namespaces: new Map(),
  persistentVolumeOf: (_, name) => ({
    spec: name === 'local' ? { nodeAffinity } : { csi: { driver: volumeDriver, volumeHandle: name } },
  }),
}

test('the volumes of a pod move together', () => {
  const groups = planShutdown(facts).map(
    ({ volumes, successors }) => `${volumes.map(({ spec }) => spec.claim.name)} to ${successors}`,
  )
  expect(groups).toEqual(['data,wal to a2', 'idle to a2'])
})

test.each<[string, Partial<ShutdownFacts>]>([
  ['no usable replica', { volumes: [volume('wal'), volume('data', outdated)] }],
  ['not bound', { volumes: [{ ...volume('data', mirrored), metadata: { name: 'data' } }] }],
  ['cordoned', { nodes: [{ ...standby, spec: { unschedulable: true } }] }],
  ['the image', { nodes: [{ ...standby, status: { allocatable } }] }],
  ['a local volume', { ownPods: [pod('data', 'local')] }],
  ['no controller', { ownPods: [{ ...pod('data'), metadata: { namespace: 'shop', name: 'bare' } }] }],
])('they stay: %s', (reason, change) => {
  expect(planShutdown({ ...facts, ...change })[0]).toMatchObject({
    successors: [],
    obstacles: [expect.stringContaining(reason)],
  })
})

/** The standby gives these responses, and is silent afterwards. */
async function play(
  phases: StopState['phase'][],
  change: Partial<ShutdownSteps> = {},
  totalMs = 60_000,
): Promise<string> {
  const done: string[] = []
  const step = (name: string) => async () => void done.push(name)
  const steps: ShutdownSteps = {
    log: silentLogger,
    neighbours: ['a2'],
    async ask() {
      const phase = phases.shift()
      if (!phase) throw new Error('unreachable')
      done.push(`(${phase})`)
      return { phase, primaries: 0 }
    },
    announce: step('announce'),
    copy: step('copy'),
    stopPods: step('stop'),
    untilFlushed: step('flush'),
    complete: step('complete'),
    deletePods: step('delete'),
    stays: step('stay'),
    disconnectMirrors: (role) => step(role)(),
    leave: () => ({ phase: 'leaving', primaries: 2 }),
    ...change,
  }
  await runShutdown(planShutdown(facts).slice(0, 1), steps, { totalMs, podsMs: 0 })
  return done.join(' ')
}

test('only a standby that stays on takes over', async () => {
  expect(await play(['running', 'running'])).toBe(
    '(running) announce copy stop flush (running) complete delete primary mirror',
  )
  expect(await play(['running', 'leaving'])).toBe('(running) announce copy stop flush (leaving) stay primary mirror')
  expect(await play([])).toBe('copy stop copy stay primary mirror')
})

test('if both stop, the primary receives the last writes and stops last', async () => {
  expect(await play(['flushing', 'flushing', 'leaving', 'leaving', 'leaving'])).toBe(
    '(flushing) copy stop copy stay primary (flushing) (leaving) mirror (leaving) (leaving)',
  )
})

test('steps that hang prevent the handover, but not the rest', async () => {
  const hang = () => new Promise<void>(() => {})
  expect(await play(['running'], { stopPods: hang, untilFlushed: hang }, 100)).toBe(
    '(running) announce copy copy stay primary mirror',
  )
})
