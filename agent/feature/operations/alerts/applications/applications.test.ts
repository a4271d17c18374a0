import { afterAll, expect, test } from 'bun:test'
import { X509Certificate } from 'node:crypto'
import { rootCertificates } from 'node:tls'
import { closeMemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import {
  cronjobs,
  deployments,
  ingresses,
  jobs,
  namespaces,
  pods,
  secrets,
  services,
} from '../../../../../api/schema/generated/resources.ts'
import type { ContainerState, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { createCa } from '../../../../../mesh/identity/certificate.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { until } from '../../../../../test/lab/until.ts'
import { missingBackends } from './missing-backends.ts'
import { monitorApplications } from './monitor.ts'
import { PublishedWarnings } from './published.ts'
import { type Applications, evaluate } from './rules.ts'
import { VolumeMonitor } from './volume-monitor.ts'

const api = await openMemoryApi()
const { client } = api
afterAll(() => closeMemoryApi(api))

const none: Applications = { pods: [], unavailable: [], jobs: [], cronJobs: [], secrets: [], get: () => undefined }
const ownedBy = (kind: string, name: string) => [{ apiVersion: '', uid: '', kind, name, controller: true }]
const failedJob = (namespace: string, name: string) => ({
  kind: 'Job' as const,
  metadata: { namespace, name, ownerReferences: ownedBy('CronJob', 'nightly') },
  status: { conditions: [{ type: 'Failed', status: 'True', lastTransitionTime: '2030-01-02T00:00:00Z' }] },
})

test("a Deployment's crashing pods are one warning, which lasts through their short runs", () => {
  const workload = { kind: 'Deployment', metadata: { namespace: 'shop', name: 'web' } }
  const lastState = { terminated: { exitCode: 1, finishedAt: new Date(0).toISOString() } }
  const scene = (state: ContainerState): Applications => ({
    ...none,
    get: (_, key) => (key === 'shop/web' ? workload : undefined),
    pods: ['a', 'b'].map(
      (name) =>
        ({
          metadata: { namespace: 'shop', name, ownerReferences: ownedBy('ReplicaSet', 'web-123') },
          status: { containerStatuses: [{ name: 'app', restartCount: 3, state, lastState }] },
        }) as Pod,
    ),
  })
  const { warnings } = evaluate(
    { ...scene({ waiting: { reason: 'CrashLoopBackOff' } }), unavailable: [{ workload, sinceMs: 0 }] },
    [],
    400_000,
  )
  expect(warnings).toMatchObject([{ code: 'workload-crash-loop', subject: 'shop/deployment/web' }])
  const running = scene({ running: {} })
  expect(evaluate(running, warnings, 1000)).toEqual({ warnings, nextMs: 600_000 })
  expect(evaluate(running, warnings, 600_000)).toEqual({ warnings: [], nextMs: Infinity })
  expect(evaluate(running, [], 1000).warnings).toEqual([])
})

test('three pods that exceed their storage limit within ten minutes are a crash loop', () => {
  const workload = { kind: 'Deployment', metadata: { namespace: 'shop', name: 'web' } }
  const conditions = [{ type: 'Ready', status: 'False', lastTransitionTime: new Date(1000).toISOString() }]
  const subjects = (count: number, nowMs: number, message = 'Usage of EmptyDir volume "cache" exceeds the limit') => {
    const pods = Array.from({ length: count }, (_, at) => ({
      metadata: { namespace: 'shop', name: `${at}`, ownerReferences: ownedBy('ReplicaSet', 'web-123') },
      status: { phase: 'Failed', reason: 'Evicted', message, conditions },
    })) as Pod[]
    const get = (_: string, key: string) => (key === 'shop/web' ? workload : undefined)
    return evaluate({ ...none, pods, get }, [], nowMs).warnings.map(({ code, subject }) => `${code} ${subject}`)
  }
  expect(subjects(3, 2000)).toEqual(['workload-crash-loop shop/deployment/web'])
  expect([subjects(2, 2000), subjects(3, 601_000), subjects(3, 2000, 'The node was low on memory')]).toEqual([
    [],
    [],
    [],
  ])
})

test.each([
  ['2030-01-01T00:00:00Z', 1],
  ['2030-01-03T00:00:00Z', 0],
])('a CronJob that succeeded at %s has %d warnings', (lastSuccessfulTime, count) => {
  const cronJob = { kind: 'CronJob', metadata: { namespace: 'shop', name: 'nightly' }, status: { lastSuccessfulTime } }
  const jobs = [failedJob('shop', 'a'), failedJob('shop', 'b')]
  expect(
    evaluate({ ...none, jobs, get: (kind) => (kind === 'CronJob' ? cronJob : undefined) }, [], 0).warnings,
  ).toHaveLength(count)
})

test('a flood displaces neither other namespaces nor open alerts', () => {
  const open = evaluate({ ...none, jobs: [failedJob('a', '999')] }, [], 0).warnings
  const jobs = [...Array.from({ length: 1000 }, (_, at) => failedJob('a', `${at}`)), failedJob('z', 'one')]
  const subjects = evaluate({ ...none, jobs }, open, 0).warnings.map(({ subject }) => subject)
  expect([subjects.length, ...subjects.slice(0, 2)]).toEqual([7, 'a/job/999', 'z/job/one'])
})

test('old failed Jobs do not hide an outage', () => {
  const jobs = Array.from({ length: 20 }, (_, at) => failedJob(`team-${at % 4}`, `${at}`))
  const open = evaluate({ ...none, jobs }, [], 0).warnings
  const workload = { kind: 'Deployment', metadata: { namespace: 'team-0', name: 'web' } }
  const { warnings } = evaluate({ ...none, jobs, unavailable: [{ workload, sinceMs: 0 }] }, open, 400_000)
  expect(warnings).toMatchObject([...open, { code: 'workload-unavailable' }])
})

test('warnings are published, survive an election, and end when the namespace opts out', async () => {
  for (const name of ['kube-system', 'shop']) await client.resource(namespaces).create({ metadata: { name } })
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'app', image: 'web' }] } }
  await client
    .resource(deployments, 'shop')
    .create({ metadata: { name: 'web' }, spec: { replicas: 1, selector: { matchLabels: labels }, template } })
  const { certificatePem } = await createCa('old', Date.now() - 80 * 86_400_000, 90 * 86_400_000)
  await client.resource(secrets, 'shop').create({
    metadata: { name: 'tls' },
    type: 'kubernetes.io/tls',
    stringData: { 'tls.crt': certificatePem, 'tls.key': '' },
  })
  let nowMs = Date.now()
  const lead = (term: number) => monitorApplications({ client, term, nowMs: () => nowMs, log, batchMs: 5 })
  const published = new PublishedWarnings(client, log)
  const shows = (term: number, subjects: string) =>
    until(
      subjects,
      () =>
        published
          .list(term)
          .map(({ subject }) => subject)
          .join() === subjects,
    )
  const annotate = (value: string) =>
    client
      .resource(namespaces)
      .patch('shop', { metadata: { annotations: { 'skein.local/alerts': value } } }, { type: 'merge' })
  const first = lead(1)
  await shows(1, 'shop/secret/tls')
  nowMs += 300_000
  await annotate('true')
  await shows(1, 'shop/secret/tls,shop/deployment/web')
  await first.stop()
  expect(published.list(2)).toEqual([])
  const second = lead(2)
  await shows(2, 'shop/secret/tls,shop/deployment/web')
  await annotate('false')
  await shows(2, '')
  await second.stop()
  published.informer.stop()
}, 60_000)

test('a CronJob that deletes its failed Jobs is reported until it succeeds, also after an election', async () => {
  const [crons, runs] = [client.resource(cronjobs, 'default'), client.resource(jobs, 'default')]
  const spec = {
    ttlSecondsAfterFinished: 0,
    template: { spec: { restartPolicy: 'Never' as const, containers: [{ name: 'app', image: 'app' }] } },
  }
  const { metadata } = await crons.create({
    metadata: { name: 'nightly' },
    spec: { schedule: '@daily', jobTemplate: { spec } },
  })
  const startTime = '2030-01-01T00:00:00Z'
  await crons.patch('nightly', { status: { lastScheduleTime: startTime } }, { type: 'merge' }, 'status')
  const ownerReferences = [{ ...ownedBy('CronJob', 'nightly')[0]!, apiVersion: 'batch/v1', uid: metadata!.uid! }]
  await runs.create({ metadata: { name: 'run', ownerReferences }, spec })
  const conditions = ['FailureTarget', 'Failed'].map((type) => ({
    type,
    status: 'True',
    lastTransitionTime: startTime,
  }))
  await runs.patch('run', { status: { startTime, conditions } }, { type: 'merge' }, 'status')
  const published = new PublishedWarnings(client, log)
  const lead = async (term: number) => {
    const task = monitorApplications({ client, term, nowMs: Date.now, log, batchMs: 5 })
    await until('the warning', () => published.list(term)[0]?.subject === 'default/cronjob/nightly', 20_000)
    return task
  }
  const first = await lead(3)
  await runs.delete('run', { propagationPolicy: 'Background' })
  await first.stop()
  const second = await lead(4)
  await crons.patch('nightly', { status: { lastSuccessfulTime: '2030-01-02T00:00:00Z' } }, { type: 'merge' }, 'status')
  await until('it clears', () => published.list().length === 0)
  await second.stop()
  published.informer.stop()
}, 60_000)

test('a nearly full PVC is reported until it has clearly recovered', async () => {
  const stats: Record<string, number> = { capacity_bytes: 100 }
  const labels = { namespace: 'default', persistentvolumeclaim: 'data' }
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  await client
    .resource(pods, 'default')
    .create({ metadata: { name: 'db' }, spec: { nodeName: 's1', volumes, containers: [{ name: 'db', image: 'db' }] } })
  const measure = async () =>
    Object.entries(Number.isNaN(stats.available_bytes) ? {} : stats).map(([name, value]) => ({
      name: `kubelet_volume_stats_${name}`,
      help: '',
      type: 'gauge' as const,
      labels,
      value,
    }))
  const monitor = new VolumeMonitor({ client, nodeName: 's1', measure, log })
  // A block volume has only a capacity.
  await monitor.check()
  expect(monitor.warnings).toEqual([])
  const counts: number[] = []
  // NaN is a file system that does not respond.
  for (const free of [11, 9, NaN, 11, 13]) {
    stats.available_bytes = free
    await monitor.check()
    counts.push(monitor.warnings.length)
  }
  await monitor.stop()
  expect(counts).toEqual([0, 1, 1, 1, 0])
})

test('a deleted Deployment or Service is a missing backend, but a Deployment that is scaled to zero is not', async () => {
  const [metadata, labels] = [{ name: 'front' }, { app: 'front' }]
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'front' }] } }
  const codesAfter = (ms: number) =>
    missingBackends({ view: api.api.registry.view(), nowMs: Date.now() + ms }).map(({ code }) => code)
  await client.resource(namespaces).create({ metadata })
  await client
    .resource(deployments, 'front')
    .create({ metadata, spec: { replicas: 0, selector: { matchLabels: labels }, template } })
  await client
    .resource(services, 'front')
    .create({ metadata, spec: { selector: labels, clusterIP: 'None', ports: [{ port: 80 }] } })
  const defaultBackend = { service: { name: 'front', port: { number: 80 } } }
  await client.resource(ingresses, 'front').create({ metadata, spec: { defaultBackend } })
  expect(codesAfter(60_000)).toEqual([])
  await client.resource(deployments, 'front').delete('front')
  expect(codesAfter(60_000)).toEqual(['service-without-workload'])
  await client.resource(services, 'front').delete('front')
  expect(codesAfter(60_000)).toEqual(['ingress-without-service'])
})

test('the warning about a certificate says when it has expired', () => {
  const pem = rootCertificates[0]!
  const endMs = Date.parse(new X509Certificate(pem).validTo)
  const all = { ...none, secrets: [{ metadata: { namespace: 'shop', name: 'tls' }, data: { 'tls.crt': btoa(pem) } }] }
  const before = evaluate(all, [], endMs - 1)
  expect(before).toMatchObject({ warnings: [{ text: expect.stringContaining('with the expiry date') }], nextMs: endMs })
  expect(evaluate(all, before.warnings, endMs).warnings).toMatchObject([
    { text: expect.stringContaining('expired on') },
  ])
})
