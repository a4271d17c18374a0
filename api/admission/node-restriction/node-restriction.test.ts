import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { edgeLabel, edgeTaint, mirrorNamespacesAnnotation } from '../../object/edge-node.ts'
import { edge, kubelet, outcome, podOn, shop } from '../../remote/test/node-fixtures.ts'
import { nodes, persistentvolumeclaims, pods, serviceaccounts } from '../../schema/generated/resources.ts'

let t: TestServer
const uids: Record<string, string | undefined> = {}
const inDefault = '/api/v1/namespaces/default'
const [accessModes, capacity] = [['ReadWriteOnce'], { storage: '1Gi' }]

beforeAll(async () => {
  t = await startTestServer()
  expect(await outcome(t, edge, 'POST', '/api/v1/nodes', { metadata: { name: 'shop' } })).toBe('ok')
  const patch = {
    metadata: { annotations: { [mirrorNamespacesAnnotation]: 'default' } },
    spec: { unschedulable: true, podCIDR: '10.42.9.0/24' },
  }
  uids.node = (await t.client.resource(nodes).patch('shop', patch, { type: 'merge' })).metadata!.uid
  await t.client.resource(nodes).create({ metadata: { name: 'office' } })
  await t.client.resource(serviceaccounts, 'default').create({ metadata: { name: 'shop' } })
  for (const name of ['shop', 'office']) {
    const pod = podOn(name, name, { serviceAccountName: 'shop' })
    pod.spec!.volumes!.push({ name: 'data', persistentVolumeClaim: { claimName: name } })
    uids[name] = (await t.client.resource(pods).create(pod)).metadata!.uid
    const annotations = {
      'volume.kubernetes.io/storage-provisioner': 'skein/local-path',
      'volume.kubernetes.io/selected-node': name,
    }
    const claim = { metadata: { name, annotations }, spec: { accessModes, resources: { requests: capacity } } }
    uids[`claim ${name}`] = (await t.client.resource(persistentvolumeclaims, 'default').create(claim)).metadata!.uid
  }
})
afterAll(() => t.stop())

type Who = 'both' | 'kubelet' | 'edge' | 'neither'

async function expectAllowed(who: Who, method: string, path: string, body?: object): Promise<void> {
  for (const [name, user] of Object.entries({ kubelet, edge })) {
    const result = await outcome(t, user, method, `${path}?dryRun=All`, body)
    expect(`${name} ${result}`).toStartWith(`${name} ${who === 'both' || who === name ? 'ok' : 403}`)
  }
}

const label = (key: string, value: string | null = 'x') => ({ metadata: { labels: { [key]: value } } })
const annotation = (key: string) => ({ metadata: { annotations: { [key]: 'x' } } })
const range = (podCIDR: string) => ({ spec: { podCIDR, podCIDRs: [podCIDR] } })
const address = (address: string) => ({ status: { addresses: [{ type: 'InternalIP', address }] } })

test("an edge node's Node is labelled and tainted", async () => {
  const { metadata, spec } = await t.client.resource(nodes).get('shop')
  expect(metadata!.labels).toEqual({ [edgeLabel]: 'true' })
  expect(spec!.taints).toContainEqual(edgeTaint)
})

test.each<[string, object, Who]>([
  ['office', label('kubernetes.io/os'), 'neither'],
  ['shop', label('kubernetes.io/os'), 'both'],
  ['shop', label('topology.hostpath.csi/node'), 'both'],
  ['shop', label('kubernetes.io/hostname', 'office'), 'kubelet'],
  ['shop', label('topology.kubernetes.io/zone'), 'kubelet'],
  ['shop', label('tier'), 'kubelet'],
  ['shop', label('node-role.kubernetes.io/control-plane'), 'neither'],
  ['shop', label('a.node-restriction.kubernetes.io/b'), 'neither'],
  ['shop', label(edgeLabel, null), 'neither'],
  ['shop/status', label('skein.local/site'), 'kubelet'],
  ['shop/status', annotation('skein.local/ingress-namespaces'), 'neither'],
  ['shop', annotation('skein.local/silent-neighbours'), 'neither'],
  ['shop', annotation('skein.local/silent-edge-nodes'), 'edge'],
  ['shop', annotation('skein.local/dns-port'), 'edge'],
  ['shop', annotation('skein.local/capabilities'), 'edge'],
  ['shop', annotation('skein.local/networks'), 'edge'],
  ['shop', { spec: { taints: null } }, 'neither'],
  ['shop', { spec: { unschedulable: null } }, 'kubelet'],
  ['shop', { metadata: { finalizers: ['example.com/stay'] } }, 'kubelet'],
  ['shop', { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: 'a', uid: 'a' }] } }, 'neither'],
  ['shop/status', address(shop.address), 'both'],
  ['shop/status', address('10.44.0.1'), 'kubelet'],
])('patching the Node %s with %j is allowed for %s', (path, patch, who) =>
  expectAllowed(who, 'PATCH', `/api/v1/nodes/${path}`, patch),
)

test("an edge node's list of networks is limited", () => {
  const annotations = { 'skein.local/networks': '10.0.0.0/8,'.repeat(200) }
  return expectAllowed('neither', 'PATCH', '/api/v1/nodes/shop', { metadata: { annotations } })
})

test('an edge node can change its pod range only to the assigned one', async () => {
  expect(await outcome(t, edge, 'PATCH', '/api/v1/nodes/shop', range('10.42.1.0/24'))).toStartWith('403')
  expect(await outcome(t, edge, 'PATCH', '/api/v1/nodes/shop', range(shop.podCidr))).toBe('ok')
})

test.each<[string, object, Who]>([
  ['pods/shop', { status: { podIP: '10.42.7.9' } }, 'both'],
  ['pods/shop', { status: { podIPs: [{ ip: '10.42.1.9' }] } }, 'kubelet'],
  ['pods/shop', label('app'), 'neither'],
  ['pods/shop', annotation('a'), 'kubelet'],
  ['pods/shop', { status: { resourceClaimStatuses: [{ name: 'a', resourceClaimName: 'b' }] } }, 'neither'],
  ['pods/office', {}, 'neither'],
  ['persistentvolumeclaims/shop', { status: { capacity } }, 'both'],
  ['persistentvolumeclaims/shop', { status: { phase: 'Lost' } }, 'neither'],
])('patching the status of %s with %j is allowed for %s', (path, patch, who) =>
  expectAllowed(who, 'PATCH', `${inDefault}/${path}/status`, patch),
)

test('a node deletes and evicts only its own pods', async () => {
  await expectAllowed('both', 'DELETE', `${inDefault}/pods/shop`)
  await expectAllowed('neither', 'DELETE', `${inDefault}/pods/office`)
  await expectAllowed('neither', 'POST', `${inDefault}/pods/office/eviction`, { metadata: { name: 'office' } })
})

test.each<[object, object, Who]>([
  [{}, {}, 'both'],
  [{ namespace: 'kube-system' }, {}, 'kubelet'],
  [{ annotations: {} }, {}, 'neither'],
  [{ ownerReferences: [] }, {}, 'neither'],
  [{}, { nodeName: 'office' }, 'neither'],
  [{}, { serviceAccount: 'shop' }, 'neither'],
  [{}, { volumes: [{ name: 'v', configMap: { name: 'office' } }] }, 'neither'],
  [{}, { resourceClaims: [{ name: 'a', resourceClaimTemplateName: 'b' }] }, 'neither'],
])('a mirror pod with %j and %j is allowed for %s', (more, spec, who) => {
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'shop', uid: uids.node, controller: true }]
  const metadata = {
    name: 'm',
    namespace: 'default',
    ...annotation('kubernetes.io/config.mirror').metadata,
    ownerReferences,
    ...more,
  }
  const pod = { metadata, spec: { nodeName: 'shop', containers: [{ name: 'main', image: 'i' }], ...spec } }
  return expectAllowed(who, 'POST', `/api/v1/namespaces/${metadata.namespace}/pods`, pod)
})

test.each<[string, object, Who]>([
  ['shop', {}, 'both'],
  ['office', {}, 'neither'],
  ['shop', { boundObjectRef: null }, 'neither'],
  ['shop', { audiences: ['vault'] }, 'neither'],
  ['shop', { expirationSeconds: 86_400 }, 'kubelet'],
])('a token for the pod %s with %j is allowed for %s', (name, spec, who) => {
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name, uid: uids[name] }
  return expectAllowed(who, 'POST', `${inDefault}/serviceaccounts/shop/token`, { spec: { boundObjectRef, ...spec } })
})

const affinity = (node: string) => ({
  required: {
    nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }],
  },
})

test.each<[string, object, Who]>([
  ['shop', {}, 'edge'],
  ['office', {}, 'neither'],
  ['shop', { nodeAffinity: affinity('office') }, 'neither'],
  ['shop', { capacity: { storage: '1Pi' } }, 'neither'],
  ['shop', { local: null, csi: { driver: 'd', volumeHandle: 'h' } }, 'neither'],
])('a volume for the PVC %s with %j is allowed for %s', (name, spec, who) => {
  const claimRef = { namespace: 'default', name, uid: uids[`claim ${name}`] }
  return expectAllowed(who, 'POST', '/api/v1/persistentvolumes', {
    metadata: { name: `pvc-${claimRef.uid}`, annotations: { 'pv.kubernetes.io/provisioned-by': 'skein/local-path' } },
    spec: { accessModes, capacity, claimRef, local: { path: '/data' }, nodeAffinity: affinity('shop'), ...spec },
  })
})

test.each<[string, object, Who]>([
  ['/api/v1/nodes', {}, 'neither'],
  ['/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases', {}, 'neither'],
  ['/apis/storage.k8s.io/v1/csinodes', {}, 'neither'],
  ['/apis/resource.k8s.io/v1/resourceslices', { spec: { nodeName: 'other' } }, 'neither'],
  [
    '/apis/certificates.k8s.io/v1/namespaces/default/podcertificaterequests',
    { spec: { podName: 'office' } },
    'neither',
  ],
  [
    '/apis/certificates.k8s.io/v1/certificatesigningrequests',
    { spec: { signerName: 'kubernetes.io/kubelet-serving' } },
    'neither',
  ],
  [`${inDefault}/events`, { involvedObject: { namespace: 'default' }, source: { host: 'other' } }, 'kubelet'],
])("creating another node's object in %s with %j is allowed for %s", (path, body, who) =>
  expectAllowed(who, 'POST', path, { metadata: { name: 'other' }, ...body }),
)
