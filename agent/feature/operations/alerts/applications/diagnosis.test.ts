import { expect, test } from 'bun:test'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { volumeNearlyFull } from '../../../data/volumes/overview/warnings.ts'
import { fullnessOf } from '../../../data/volumes/shared/fullness.ts'
import { diagnosed } from './diagnosed.ts'
import { closedPort } from './diagnosis/service.ts'
import { listenersOf } from './listeners.ts'
import { currentOutages } from './outages.ts'
import { crashLoop, jobFailed } from './warnings.ts'

/** Objects by their resource, each an hour old. */
type Scene = Record<string, object[]>

const past = '2030-01-01T00:00:00Z'
const nowMs = Date.parse(past) + 3600_000
const labels = { app: 'web' }
const meta = (name: string, more: object = {}) => ({
  metadata: { name, namespace: 'shop', uid: name, creationTimestamp: past, ...more },
})
const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: past }] }
const node = (name: string, spec: object = {}) => ({
  ...meta(name),
  spec,
  status: { ...ready, addresses: [{ type: 'InternalIP', address: '10.44.0.9' }] },
})
const ownerReferences = [{ kind: 'StatefulSet', name: 'web', controller: true }]
const pod = (status: object, spec: object = {}, container: object = {}, name = 'web-0') => ({
  ...meta(name, { ownerReferences, labels: { ...labels, 'controller-revision-hash': 'old' } }),
  spec: { nodeName: 'a', containers: [{ name: 'main', ...container }], ...spec },
  status: { phase: 'Pending', ...status },
})
const inState = (state: object, terminated?: object) => ({
  containerStatuses: [{ name: 'main', restartCount: 0, state, lastState: { terminated } }],
})
const waiting = (reason: string, message = '') => inState({ waiting: { reason, message } })
const crashing = (reason = 'Error', exitCode = 1) =>
  inState({ waiting: { reason: 'CrashLoopBackOff' } }, { reason, exitCode })
const unscheduled = (message: string, spec: object = {}) =>
  pod({ conditions: [{ type: 'PodScheduled', status: 'False', message }] }, { nodeName: undefined, ...spec })
const event = (uid: string, reason: string, message: string): Scene => ({
  events: [{ ...meta('e'), involvedObject: { uid }, reason, message }],
})
const web = (status: object, replicas = 1): Scene => ({
  statefulsets: [{ ...meta('web'), spec: { replicas }, status }],
})
const mounts = (...names: string[]) => ({
  volumes: names.map((claimName) => ({ persistentVolumeClaim: { claimName } })),
})
const storedOn = (...servers: string[]): Scene => ({
  persistentvolumeclaims: servers.map((one) => ({
    ...meta(`on-${one}`),
    spec: { volumeName: one },
    status: { phase: 'Bound' },
  })),
  persistentvolumes: servers.map((one) => meta(one)),
  volumes: servers.map((primary) => ({ ...meta(primary), status: { primary } })),
})

function warningsOf(scene: Scene, warnings: Warning[] = [], { onlyAlerts = false } = {}): Warning[] {
  const all: Scene = { namespaces: [meta('shop')], nodes: [node('a'), node('b')], ...web({}), ...scene }
  const list = ({ resource }: { resource: string }) => (all[resource] ?? []) as ApiObject[]
  const view: ClusterView = {
    nowMs,
    list,
    get: (ref, _, name) =>
      list(ref).flatMap((object) => (object.metadata.name === name ? { object, key: '', revision: 0 } : []))[0],
    index: (ref, valuesOf) => ({ has: (value) => list(ref).flatMap(valuesOf).includes(value) }),
  }
  const state = { view, nowMs, nodeCidr: '10.44.0.0/16', warnings }
  const [report] = diagnosed([{ node: 'a', linked: [], warnings }], 'a', state)
  return [...(onlyAlerts ? [] : currentOutages(state)).map(({ warning }) => warning), ...report!.warnings!]
}

const linesOf = (...args: Parameters<typeof warningsOf>): string =>
  warningsOf(...args)
    .map(({ line }) => line)
    .join('\n')

const serving = (targetPort: number | string, from?: object[]): Scene => ({
  ...web({ readyReplicas: 1 }),
  pods: [pod(ready, {}, { ports: [{ containerPort: 8080 }] })],
  services: [{ ...meta('web'), spec: { selector: labels, ports: [{ port: 80, targetPort }] } }],
  ingresses: [{ ...meta('web'), spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } } }],
  networkpolicies: from ? [{ ...meta('only'), spec: { policyTypes: ['Ingress'], ingress: [{ from }] } }] : [],
})
const draining = (currentHealthy: number, ...others: object[]): Scene => ({
  ...web({ readyReplicas: 1 }, 2),
  ...storedOn('a'),
  nodes: [node('a', { unschedulable: true }), node('b')],
  pods: [pod(ready, mounts('on-a'), {}, 'web-1'), ...others],
  poddisruptionbudgets: [
    { ...meta('keep'), spec: { selector: {} }, status: { disruptionsAllowed: 0, currentHealthy, expectedPods: 2 } },
  ],
})
const terminating = (type: string, message: string): Scene => ({
  namespaces: [
    {
      ...meta('shop', { namespace: undefined, deletionTimestamp: past }),
      status: { conditions: [{ type, status: 'True', message }] },
    },
  ],
})
const finalizing = (finalizer: string): Scene => ({
  ...terminating('NamespaceContentRemaining', 'Some resources are remaining: orders.acme.io has 1 resource instances'),
  orders: [meta('one', { deletionTimestamp: past, finalizers: [finalizer] })],
})
const secretKeyRef = { name: 'login', key: 'password' }
const needsKey = [pod({}, {}, { env: [{ valueFrom: { secretKeyRef } }] })]
const unavailable = { type: 'Available', status: 'False', reason: 'ServiceNotFound', lastTransitionTime: past }

const db = { labels: { app: 'db' } }
const usingDb = (host: string, replicas: number, admitted?: string): Scene => ({
  pods: [
    pod(crashing(), {}, { env: [{ value: `postgres://${host}:5432` }] }),
    ...(replicas ? [{ ...pod(ready), ...meta('db-1', db) }] : []),
  ],
  services: [{ ...meta('db'), spec: { selector: db.labels } }],
  deployments: [{ ...meta('db'), spec: { replicas, template: { metadata: db } }, status: { readyReplicas: replicas } }],
  networkpolicies: [admitted ?? []].flat().map((app) => ({
    ...meta('out'),
    spec: { policyTypes: ['Egress'], egress: [{ to: [{ podSelector: { matchLabels: { app } } }] }] },
  })),
})

test.each<[string, Scene, RegExp]>([
  ['a database that is scaled to zero', usingDb('db.shop', 0), /scaled to 0.*scale deployment\/db -n shop/],
  ['no Service that the pod does not use', usingDb('db-2', 0), /status 1: read[^;]*$/],
  [
    'a policy for other pods',
    usingDb('db', 1, 'database'),
    /NetworkPolicy out blocks its connections to the Service db/,
  ],
  ['no policy that admits the database', usingDb('db', 1, 'db'), /status 1: read[^;]*$/],
  [
    "a probe's path",
    {
      pods: [pod(inState({ running: {} }), {}, { readinessProbe: { httpGet: { port: 80, path: '/up?key=1' } } })],
      ...event('web-0', 'Unhealthy', 'Readiness probe failed: HTTP probe failed with statuscode: 404'),
    },
    /on port 80, where \/up returns HTTP 404/,
  ],
  [
    'a refused redirect',
    {
      pods: [pod(waiting('ErrImagePull', 'failed to authorize: destination policy: Get "http://10.0.0.1/": blocked'))],
    },
    /refuses the registry's redirect/,
  ],
  ['an unknown tag', { pods: [pod(waiting('ErrImagePull', 'x: not found'))] }, /lacks that name or tag/],
  ['a missing Secret', { pods: needsKey }, /Secret login that it needs does not exist/],
  ['a missing key', { pods: needsKey, secrets: [meta('login')] }, /Secret login has no key password/],
  ['a name that is a message', { pods: [pod({}, mounts('call me; reboot'))] }, /the PVC \? that/],
  [
    'a memory limit',
    { pods: [pod(crashing('OOMKilled'), {}, { resources: { limits: { memory: '1Gi' } } })] },
    /set resources statefulset\/web -n shop -c main --limits=memory=2048Mi/,
  ],
  [
    'a liveness probe',
    { pods: [pod(crashing('Error', 137))], ...event('web-0', 'Killing', 'Container main failed liveness probe') },
    /fails its liveness probe/,
  ],
  [
    'a quota',
    event('web', 'FailedCreate', 'forbidden: exceeded quota: small, requested: x'),
    /edit resourcequota\/small -n shop/,
  ],
  [
    'a taint',
    { pods: [unscheduled('')], nodes: [node('a', { taints: [{ key: 'gpu', effect: 'NoSchedule' }] })] },
    /kubectl taint node a gpu-/,
  ],
  ['a request', { pods: [unscheduled('1 Insufficient memory.')] }, /enough free memory: lower/],
  [
    'an outdated pod',
    { pods: [pod(crashing())], ...web({ updateRevision: 'new' }) },
    /outdated template.*delete pod web-0 -n shop/,
  ],
  [
    'a stuck replica',
    { pods: [pod(waiting('InvalidImageName'))], ...web({ readyReplicas: 1 }, 2) },
    /cannot start all its pods, because its image/,
  ],
  [
    'volumes on two servers',
    {
      ...storedOn('a', 'b'),
      pods: [
        unscheduled('', mounts('on-a', 'on-b')),
        ...['a', 'b'].map((one) => pod(ready, mounts(`on-${one}`), {}, one)),
      ],
    },
    /on-a is held by the pod a on a, and its PVC on-b is held by the pod b on b/,
  ],
  [
    'a drain with a shared volume',
    draining(1, unscheduled('', mounts('on-a'))),
    /held by the pod web-1 on a.*delete pod web-1.*\n.*Budget shop\/keep forbids/,
  ],
  ['a wrong targetPort', serving('http'), /targetPort http, but its pods declare 8080.*"value":8080/],
  ['a policy for Traefik', serving(8080, [{ namespaceSelector: {} }]), /NetworkPolicy only shuts out.*10.44.0.0\/16/],
  ['a finalizer', finalizing('acme.io/cleanup'), /orders.acme.io\/one waits for the finalizer acme.io\/cleanup/],
  [
    'a dead APIService',
    {
      ...terminating('NamespaceDeletionDiscoveryFailure', 'list of server APIs: acme.io/v1: stale'),
      apiservices: [{ ...meta('v1.acme.io'), spec: { service: {} }, status: { conditions: [unavailable] } }],
    },
    /Terminating.*delete apiservice\/v1.acme.io\nthe APIService v1.acme.io is unavailable/,
  ],
])('health names %s', (_, scene, expected) => {
  expect(linesOf(scene)).toMatch(expected)
})

test.each<[string, Scene]>([
  ['a policy that admits the nodes', serving(8080, [{ ipBlock: { cidr: '10.44.0.0/16' } }])],
  [
    'a replica whose init container works',
    {
      ...web({ readyReplicas: 1 }, 2),
      pods: [
        pod(
          { initContainerStatuses: [{ name: 'dump', state: { running: {} } }] },
          { initContainers: [{ name: 'dump' }] },
        ),
      ],
    },
  ],
  ['a port that is only undeclared', serving(81)],
  ['a policy on the only node', { ...serving(8080, [{ podSelector: {} }]), nodes: [node('a')] }],
  ['a drain whose replacement is starting', draining(1, pod({}))],
  ['a finalizer that protects data', finalizing('kubernetes.io/pvc-protection')],
  [
    'a standby pod',
    {
      ...web({ readyReplicas: 1 }, 2),
      pods: [pod({ phase: 'Running', ...inState({ running: {} }) }, {}, { readinessProbe: {} })],
    },
  ],
])('%s is no problem', (_, scene) => {
  expect(linesOf(scene)).toBe('')
})

test('no remedy deletes a pod on a server that does not respond', () => {
  const nodes = [{ ...node('a', { unschedulable: true }), status: {} }]
  expect(linesOf({ ...draining(1, unscheduled('', mounts('on-a'))), nodes })).not.toContain('delete')
  expect(linesOf({ pods: [pod(crashing())], ...web({ updateRevision: 'new' }), nodes })).not.toContain('delete')
})

test("the alert of a crash loop names the full volume from another node's report", () => {
  const loop = crashLoop({ kind: 'StatefulSet', namespace: 'shop', name: 'web' }, 'web-0', 'main')
  const scene = { ...storedOn('a'), pods: [pod(crashing(), mounts('on-a'))] }
  const reported = [loop, volumeNearlyFull('shop/on-a', fullnessOf(2 ** 30, 2 ** 30)!)]
  const lines = linesOf(scene, reported)
  expect(warningsOf(scene, reported).flatMap(({ code, fullPvc }) => (fullPvc ? `${code} ${fullPvc}` : []))).toEqual([
    'workload-unavailable shop/on-a',
    'workload-crash-loop shop/on-a',
  ])
  expect(lines).toMatch(/crash loop, because its PVC on-a is full: enlarge it with kubectl patch pvc\/on-a .*1536Mi/)
})

test('a policy that shuts out the ingress is alerted, and so is a full pool', () => {
  const alertsOf = (scene: Scene) => linesOf(scene, [], { onlyAlerts: true })
  expect(alertsOf(serving(8080, [{ podSelector: {} }]))).toMatch(
    /^the Ingress shop\/web .* NetworkPolicy only shuts out/,
  )
  expect(alertsOf(serving('http', [{ podSelector: {} }]))).toBe('')
  const refused = (message: string): Scene => {
    const conditions = [{ status: 'False', reason: 'AllocationFailed', message }]
    return { services: [{ ...meta('web'), spec: { type: 'LoadBalancer' }, status: { conditions } }] }
  }
  expect(alertsOf(refused('no address is free in the pool lan: add some'))).toContain(
    'the pool lan has no free address',
  )
  expect(alertsOf(refused('fd00::1 is outside every pool'))).toContain('fd00::1 that it requests is outside')
  expect(alertsOf(refused('there is no pool "old": create it'))).toContain('the pool old that it requests')
  expect(alertsOf(refused('10.0.0.1 is used by bank/db'))).toMatch(
    /^[^\n]*not available: see skein why service\/web -n shop$/,
  )
})

test("a CronJob's failure has the cause of its last failed Job, and the remedy edits the CronJob", () => {
  const ownedBy = (kind: string, name: string) => ({ ownerReferences: [{ kind, name, controller: true }] })
  const job = (name: string, lastTransitionTime: string, reason?: string) => ({
    ...meta(name, ownedBy('CronJob', 'report')),
    status: { conditions: [{ type: 'Failed', status: 'True', lastTransitionTime, reason }] },
  })
  const status = { phase: 'Failed', ...inState({ terminated: { reason: 'Error', exitCode: 3 } }) }
  const pods = [{ ...pod(status, { restartPolicy: 'Never' }), ...meta('first-x', ownedBy('Job', 'first')) }]
  const failed = jobFailed({ kind: 'CronJob', namespace: 'shop', name: 'report' })
  const lineOf = (...jobs: object[]) => linesOf({ jobs, pods }, [failed], { onlyAlerts: true })
  expect(lineOf(job('first', past))).toMatch(/last run, because .* exited with status 3: read kubectl logs first-x/)
  expect(lineOf(job('first', past), job('second', '2030-01-01T00:10:00Z', 'DeadlineExceeded'))).toMatch(
    /activeDeadlineSeconds: raise that limit with kubectl edit cronjob\/report -n shop$/,
  )
})

test("a Service's port is compared with the real sockets of a process", async () => {
  using server = Bun.listen({ hostname: '127.0.0.1', port: 0, socket: { data() {} } })
  const found = (await listenersOf(process.pid)).filter(({ port }) => port === server.port)
  const service = { ...meta('web'), spec: { selector: labels, ports: [{ port: server.port }] } }
  const because = (listeners: typeof found) =>
    closedPort({ list: () => [] } as never, service, pod(ready), listeners)?.because
  expect(because(found)).toContain('only at localhost')
  expect(because([{ port: 1, isLoopback: false }])).toContain('listens on port 1, and not')
  expect(because([{ port: server.port, isLoopback: false }])).toBeUndefined()
  expect(because([])).toBeUndefined()
  const ofUnready = (listeners: typeof found) => closedPort({ list: () => [] } as never, service, pod({}), listeners)
  expect([ofUnready(found)?.because, ofUnready([{ port: 1, isLoopback: false }])]).toEqual([because(found), undefined])
})
