import { expect, test } from 'bun:test'
import { autonomyLabel, bindingLabels, siteLabel } from '../../../../../api/object/site.ts'
import type { Node, Pod, PodSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import { addressedCondition } from '../../../../network/ownership/announcement-plan.ts'
import { summarize } from '../summary.ts'
import type { ClusterFacts } from './facts.ts'
import type { SiteReport } from './finding.ts'
import { checkSite } from './report.ts'
import { siteRisks } from './risks.ts'

const node = (name: string, site: string, labels = {}, annotations = {}): Node => ({
  metadata: { name, labels: { [siteLabel]: site, host: name, ...labels }, annotations },
  status: {
    conditions: [{ type: 'Ready', status: 'True' }],
    addresses: [{ type: 'InternalIP', address: '192.168.2.2' }],
    allocatable: { cpu: '2', pods: '10' },
    images: [{ names: ['docker.io/library/till:latest'] }],
  },
})
const ownedBy = (kind: string) => [{ apiVersion: 'apps/v1', kind, name: 'till', uid: kind, controller: true }]
const pod = (spec: Partial<PodSpec> = {}, kind = 'ReplicaSet'): Pod => ({
  metadata: { name: 'till', namespace: 'app', uid: crypto.randomUUID(), ownerReferences: ownedBy(kind) },
  spec: { nodeName: 'a', containers: [{ name: 'c', image: 'till', resources: { requests: { cpu: '1' } } }], ...spec },
})
const replicaSets = (spec: Partial<PodSpec> = {}) =>
  new Map([
    [
      'ReplicaSet',
      { metadata: { ownerReferences: ownedBy('Deployment') }, spec: { selector: {}, template: pod(spec) } },
    ],
  ])
const slice = (namespace: string, nodeName: string) => ({
  metadata: { namespace, labels: { 'kubernetes.io/service-name': 'web' } },
  addressType: 'IPv4' as const,
  endpoints: [{ addresses: [], nodeName, targetRef: { kind: 'Pod' } }],
})
const webhook: ClusterFacts['webhooks'][number] = {
  name: 'policy',
  admissionReviewVersions: ['v1'],
  sideEffects: 'None',
  clientConfig: { service: { namespace: 'policy', name: 'web' } },
  rules: [{ operations: ['CREATE'], apiGroups: [''], resources: ['pods'] }],
}
const cronJob = (nodeSelector: Record<string, string>, suspend = false, image = 'till') => ({
  metadata: { name: 'report', namespace: 'app' },
  spec: {
    schedule: '@daily',
    suspend,
    jobTemplate: { spec: { template: pod({ nodeSelector, containers: [{ name: 'c', image }] }) } },
  },
})
function balanced(ip: string, status?: string): Partial<ClusterFacts> {
  const conditions = status
    ? [{ type: addressedCondition, status, reason: '', message: '', lastTransitionTime: '' }]
    : []
  const service = {
    metadata: { name: 'web', namespace: 'app' },
    spec: { type: 'LoadBalancer' },
    status: { conditions, loadBalancer: { ingress: [{ ip }] } },
  }
  return { slices: [slice('app', 'a')], services: [service] }
}
const edge = { 'skein.local/edge': 'true' }
const failed = { 'skein.local/capabilities': 'autonomy=failed,failover=ok' }
const bound: Partial<ClusterFacts> = {
  namespaces: new Map([['app', { metadata: { labels: bindingLabels('shop') } }]]),
  siteLogs: new Map([['shop', 'planned']]),
}
const onCsiVolume = (resetsFor: string[] | undefined): Partial<ClusterFacts> => ({
  ...bound,
  pods: [pod({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }, 'StatefulSet')],
  storage: new Map([['app/data', { claim: {}, bound: { spec: { csi: { driver: 'san', volumeHandle: 'lun' } } } }]]),
  guards: new Map([['a', { isFailing: false, unreachable: [], resetsFor }]]),
})
const reserved: Node = { ...node('d', 'shop'), spec: { taints: [{ key: 'reserved', effect: 'NoSchedule' }] } }
reserved.status!.images = []
const ordinary = new Map([['app', {}]])

function check(changes: Partial<ClusterFacts>): SiteReport {
  const facts: ClusterFacts = {
    nodes: [node('a', 'shop'), node('b', 'shop'), node('c', 'office')],
    namespaces: new Map([['app', { metadata: { labels: { [autonomyLabel]: 'site' } } }]]),
    pods: [pod()],
    replicaSets: replicaSets({ nodeName: undefined }),
    slices: [],
    webhooks: [],
    voters: ['c'],
    failover: { isEnabled: true, loneNodeTolerationMs: 0 },
    storage: new Map(),
    cronJobs: [],
    leases: [],
    services: [],
    siteSpecs: new Map(),
    siteLogs: new Map(),
    nowMs: 1e12,
    ...changes,
  }
  const shop = summarize(facts.nodes, [], facts.voters)[1]!
  return checkSite(shop, facts)
}

test.each<[string, Partial<ClusterFacts>]>([
  ['', {}],
  ['', { pods: [pod(), pod({ nodeName: 'b' })] }],
  ['no-room no-room', { pods: [pod(), pod(), pod({ nodeName: 'b' })] }],
  ['no-room', { pods: [pod({ priority: 1 }), pod({ priority: 1 }), pod({ nodeName: 'b' })] }],
  ['no-matching-node', { pods: [pod({ nodeSelector: { host: 'a' } })] }],
  ['no-matching-node', { replicaSets: replicaSets() }],
  ['toleration', { pods: [pod({ tolerations: [{ operator: 'Exists' }] })] }],
  ['image-missing', { pods: [pod({ initContainers: [{ name: 'i', image: 'till:2' }] })] }],
  ['image-missing', { pods: [pod({ volumes: [{ name: 'v', image: { reference: 'prices:2' } }] })] }],
  ['pvc', { pods: [pod({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] })] }],
  ['statefulset', { pods: [pod({}, 'StatefulSet'), pod({}, 'StatefulSet')] }],
  ['', { pods: [pod({}, 'StatefulSet')], onlyNamespace: 'other' }],
  ['no-deployment', { pods: [pod({}, 'Job')] }],
  ['', { pods: [pod({}, 'DaemonSet')], namespaces: ordinary }],
  [
    'not-autonomous failover-disabled',
    { namespaces: ordinary, failover: { isEnabled: false, loneNodeTolerationMs: 0 } },
  ],
  ['quorum single-voter', { namespaces: ordinary, voters: ['a'] }],
  ['single-node', { nodes: [node('a', 'shop'), node('c', 'office')] }],
  ['no-autonomy no-failover', { nodes: [node('a', 'shop', edge), node('b', 'shop'), node('c', 'office')] }],
  ['no-failover', { nodes: [node('a', 'shop'), node('b', 'shop', edge, failed), node('c', 'office')] }],
  ['no-autonomy', { nodes: [node('a', 'shop', {}, failed), node('b', 'shop'), node('c', 'office')] }],
  ['lease', { leases: [{ metadata: { name: 'lock', namespace: 'app' }, spec: { holderIdentity: 'till_5d41' } }] }],
  ['', { leases: [{ metadata: { name: 'lock', namespace: 'app' }, spec: { holderIdentity: 'till-2_5d41' } }] }],
  ['not-bound', { cronJobs: [cronJob({ host: 'b' }, true), cronJob({ [siteLabel]: 'shop' })] }],
  ['', { cronJobs: [cronJob({ host: 'c' })] }],
  ['', { ...bound, cronJobs: [cronJob({})] }],
  ['statefulset', onCsiVolume(undefined)],
  ['', onCsiVolume(['app/till'])],
  ['image-missing image-missing image-missing image-missing', { ...bound, cronJobs: [cronJob({}, false, 'report')] }],
  [
    '',
    { ...bound, cronJobs: [cronJob({})], nodes: [node('a', 'shop'), node('b', 'shop'), node('c', 'office'), reserved] },
  ],
  ['', balanced('192.168.2.200', 'True')],
  ['pool-address', balanced('192.168.2.200', 'False')],
  ['pool-address', balanced('192.168.1.200', 'True')],
  ['pool-address', balanced('192.168.2.2')],
  ['service-elsewhere', { slices: [slice('app', 'c')] }],
  ['', { slices: [slice('app', 'b'), slice('app', 'c')] }],
  ['webhook-elsewhere', { webhooks: [webhook], slices: [slice('policy', 'c')] }],
  ['', { webhooks: [webhook], slices: [slice('policy', 'b')] }],
  ['', { webhooks: [{ ...webhook, failurePolicy: 'Ignore' }] }],
  ['', { webhooks: [{ ...webhook, namespaceSelector: { matchLabels: { a: 'b' } } }] }],
])('case %#: finds [%s]', (expected, changes) => {
  const { cut, nodeFailure } = check(changes)
  expect([...cut, ...nodeFailure].map(({ code }) => code).join(' ')).toBe(expected)
})

const withStandby = (changes: Node): Partial<ClusterFacts> => ({
  ...bound,
  nodes: [node('a', 'shop'), { ...node('b', 'shop'), ...changes }, node('c', 'office')],
})

test.each<[string, Partial<ClusterFacts>]>([
  ['', bound],
  ['', { pods: [pod({}, 'StatefulSet')] }],
  ['standby-gap a/no-matching-node', withStandby({ spec: { unschedulable: true } })],
  ['standby-gap a/not-ready', withStandby({ status: {} })],
  [
    'protection-unmet shop/pvc/deployment/app/till',
    { ...bound, pods: [pod({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] })] },
  ],
])('case %#: health lists the risks [%s]', (expected, changes) => {
  const risks = siteRisks(check({ ...changes, onlyBound: true }), true)
  expect(risks.map(({ code, subject }) => `${code} ${subject}`).join()).toBe(expected)
})

test('a site whose second server is down is not advised to add one', () => {
  expect(check(withStandby({ status: {} })).nodeFailure.map(({ code }) => code)).toEqual(['not-ready'])
})

test.each([
  ['auto', 'recovers'],
  ['manual', 'stops'],
] as const)('with %s failover, a pod %s if the server of its shared volume dies', (failover, outcome) => {
  const policy = { failover, everySeconds: 60, copies: 0, maxLossSeconds: 300 }
  const claim = { namespace: 'app', name: 'data', uid: '' }
  const volume = {
    metadata: { name: 'pv' },
    spec: { mode: 'mirrored' as const, sizeBytes: 1, claim, policy, share: { slot: 0 } },
    status: {
      epoch: 1,
      primary: 'b',
      populated: true,
      copies: [],
      mirror: { peer: 'a', state: 'current' as const, fencings: 0 },
    },
    reports: [
      {
        node: 'a',
        volume: 'pv',
        epoch: 1,
        capacityBytes: 1,
        role: 'mirror' as const,
        mirror: { state: 'disconnected' as const },
      },
    ],
  }
  const pods = [pod({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] })]
  const { predictions } = check({ pods, storage: new Map([['app/data', { claim: {}, volume }]]) })
  expect(predictions?.find(({ failure, node }) => failure === 'death' && node === 'b')?.outcome).toBe(outcome)
})
