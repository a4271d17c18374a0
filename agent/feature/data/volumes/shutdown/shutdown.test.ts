/** test/storage/planned-stop.long.ts runs the real steps. */
import { expect, test } from 'bun:test'
import { type ReplicatedVolume, siteOwnerAnnotation, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { copied, mirrored, outdated, specOf } from '../decision/test/samples.ts'
import { handoverWarnings, reportOutcome } from './outcome.ts'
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

test('outside a protected namespace, the standby pulls the image later, and must stay on', async () => {
  const own = { metadata: { ...standby.metadata, name: copied.primary } }
  const ordinary = { ...facts, volumes: [{ ...volume('data'), metadata: { name: 'data' } }], ownPods: [pod('data')] }
  const plan = () => planShutdown({ ...ordinary, nodes: [own, { ...standby, status: { allocatable } }] })
  expect(await play(['running', 'running'], { plan })).toContain('complete')
  expect(await play(['receiving', 'receiving'], { plan })).not.toContain('announce')
  expect(planShutdown(ordinary)[0]!.successors).toEqual([])
})

/** The standby gives these responses, and is silent afterwards. */
async function play(
  phases: (StopState['phase'] | 'receiving' | 'committing')[],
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
      if (phase !== 'receiving' && phase !== 'committing') return { phase, primaries: 0 }
      return { phase: 'leaving', primaries: 0, isReceiving: true, isCommitting: phase === 'committing' }
    },
    announce: step('announce'),
    copy: step('copy'),
    stopPods: step('stop'),
    untilFlushed: step('flush'),
    complete: step('complete'),
    deletePods: step('delete'),
    report: async (_, stay) => void (stay && done.push(stay.isExpected ? 'stay' : 'warn')),
    plan: () => planShutdown(facts).slice(0, 1),
    catchUp: step('read'),
    keepPairing: async () => {},
    disconnectMirrors: (role) => step(role)(),
    publish: () => ({ phase: 'leaving', primaries: 2 }),
    ...change,
  }
  await runShutdown(steps, { totalMs, podsMs: 0 })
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

test('a standby that stops too gets all data, also of a volume that it is just handing to this node', async () => {
  expect(await play(['committing', 'committing', 'receiving', 'receiving'])).toBe(
    '(committing) (committing) (receiving) read announce copy stop flush (receiving) stay primary mirror',
  )
})

test('a failed handover is a warning for three days, or until the next handover', async () => {
  const record = {}
  const image = { record, note: async (change: object) => Object.assign(record, change) }
  const held = { image, volume: volume('data'), event() {} }
  const context = { nodeName: 'a1', log: silentLogger, held: () => held, allHeld: () => [held] } as never
  const report: ShutdownSteps['report'] = (group, stay) => reportOutcome(context, group, stay)
  const plan = () => planShutdown({ ...facts, nodes: [{ ...standby, spec: { unschedulable: true } }] })
  await play([], { report, plan })
  expect(handoverWarnings(context)).toEqual([])
  await play(['running'], { report, plan })
  expect(JSON.stringify(handoverWarnings(context))).toMatch(/shop\/data was not handed over.*a2 is cordoned/)
  expect(handoverWarnings(context, Date.now() + 4 * 86_400_000)).toEqual([])
  await play(['running', 'running'], { report })
  expect(handoverWarnings(context)).toEqual([])
})

test('the former primary stays until the new pods are ready', async () => {
  const responses = [['data'], ['data'], ['wal', 'idle'], ['idle']]
  const left: number[] = []
  await play([], {
    ask: async () => ({ phase: 'running', primaries: 0, unserved: responses.shift() }),
    disconnectMirrors: async () => void left.push(responses.length),
  })
  expect(left).toEqual([0, 0])
})

test('steps that hang prevent the handover, but not the rest', async () => {
  const hang = () => new Promise<void>(() => {})
  expect(await play(['running'], { stopPods: hang, untilFlushed: hang }, 100)).toBe(
    '(running) announce copy copy warn primary mirror',
  )
})
