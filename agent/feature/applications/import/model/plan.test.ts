import { expect, test } from 'bun:test'
import { sharedFlagsAnnotation } from '../../../../../api/object/capabilities.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { helmChart } from '../../../../../test/fixtures/helm-chart.ts'
import { k3sBinding, ofHelmChart } from '../../../../../test/fixtures/k3s-helm.ts'
import { deployment, localPathVolume, object, ofAddon, ownedBy, service } from '../test/objects.ts'
import { itemOf, savedOf, withUid } from '../test/saved.ts'
import { nameOf } from './item.ts'
import { planImport } from './plan.ts'

const rbac = 'rbac.authorization.k8s.io/v1'
const ofTraefik = {
  annotations: { 'meta.helm.sh/release-name': 'traefik', 'meta.helm.sh/release-namespace': 'kube-system' },
}
const crd = (name: string, more = {}) => object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', name, {}, more)
const namesOf = (objects: ApiObject[]) => objects.map(itemOf).map(nameOf).sort()

test("system components are left out, and the user's objects beside them are kept", () => {
  const web = withUid(deployment('kube-system/web', {}, ofAddon('mine')))
  const leftOut = [
    deployment('kube-system/coredns'),
    deployment('kube-system/traefik', {}, ofTraefik),
    deployment('kube-flannel/any'),
    deployment('cilium/cilium-operator'),
    service('default/kubernetes', '10.43.0.1'),
    crd('helmcharts.helm.cattle.io'),
    crd('addons.k3s.cattle.io'),
    object('helm.cattle.io/v1', 'HelmChart', 'kube-system/traefik', {}, ofAddon('traefik')),
    object('v1', 'Secret', 'kube-system/old.node-password.k3s'),
    object('v1', 'Secret', 'shop/chart-values-shop', {}, ofHelmChart),
    object('v1', 'ServiceAccount', 'kube-system/job-controller'),
    object(
      rbac,
      'ClusterRoleBinding',
      'system:controller:job',
      { subjects: [{ name: 'job-controller' }] },
      { labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } },
    ),
    object(rbac, 'ClusterRole', 'kubeadm:get-nodes'),
    object('apps/v1', 'ReplicaSet', 'kube-system/web-1', {}, ownedBy(web)),
    object('cilium.io/v2', 'CiliumNetworkPolicy', 'shop/deny'),
  ]
  const kept = [
    web,
    deployment('shop/coredns'),
    crd('middlewares.traefik.io', ofTraefik),
    object('helm.cattle.io/v1', 'HelmChart', 'shop/shop', {}, ofAddon('shop')),
    k3sBinding('shop', 'shop'),
    object(rbac, 'ClusterRole', 'system:vpa-actor'),
    object('v1', 'ServiceAccount', 'kube-system/sealed-secrets-controller'),
    object('networking.k8s.io/v1', 'IngressClass', 'traefik', {}, ofTraefik),
  ]
  const { steps, notes } = planImport(savedOf(...leftOut, ...kept), {})
  expect(steps.map(nameOf).sort()).toEqual(namesOf(kept))
  expect(steps.at(-1)!.object.kind).toBe('HelmChart')
  expect(steps.find(({ object }) => object.kind === 'IngressClass')!.object.spec).toEqual({
    controller: 'skein.local/proxy',
  })
  expect(notes).toEqual([
    { subject: 'ciliumnetworkpolicy/shop/deny', text: expect.stringContaining('not be enforced') },
    { subject: 'clusterrolebinding/helm-shop-shop', text: expect.stringContaining('cluster-admin') },
  ])
})

test('a skipped namespace takes its volumes along, and a misspelt name is an error', () => {
  const [claim, volume] = localPathVolume('test/db', 'old', '/data').map(withUid)
  Object.assign(volume!.spec!.claimRef!, { uid: claim!.metadata.uid })
  const saved = savedOf(object('v1', 'Namespace', 'test'), claim!, volume!)
  expect(planImport(saved, { skip: ['namespace/test'] }).steps).toEqual([])
  expect(() => planImport(saved, { skip: ['ns/test'] })).toThrow('no such object')
  expect(() => planImport(saved, { node: ['old'] })).toThrow('expected OLD=NEW')
})

test('Services keep what is free, and those that need new values come last', () => {
  const range = object('networking.k8s.io/v1', 'ServiceCIDR', 'kubernetes', { spec: { cidrs: ['10.43.0.0/16'] } })
  const items = [range, service('a/present', '10.43.0.7', 30001)].map(itemOf)
  const dual = service('a/dual', '10.43.0.9')
  Object.assign(dual.spec!, { clusterIPs: ['10.43.0.9', 'fd00::9'], ipFamilies: ['IPv4', 'IPv6'] })
  const saved = savedOf(
    service('a/taken', '10.43.0.7', 30001),
    service('a/low', '10.43.0.8', 80),
    dual,
    service('a/far', '10.96.0.255', 30002),
  )
  const { steps, notes } = planImport(saved, {}, { items, servedTypes: new Set(['services']), isDone: () => false })
  expect(steps.map(({ object }) => object.spec)).toMatchObject([
    { cidrs: ['10.96.0.0/23'] },
    { clusterIP: '10.96.0.255', ports: [{ nodePort: 30002 }] },
    { clusterIP: undefined, ports: [{ nodePort: undefined }] },
    { clusterIP: '10.43.0.8', ports: [{ nodePort: undefined }] },
    { clusterIPs: ['10.43.0.9'] },
  ])
  expect(notes).toHaveLength(5)
})

test('a skipped namespace takes along the charts that install into it, and the webhooks and APIs that it serves', () => {
  const webhook = (name: string, namespace: string) =>
    object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', name, {
      webhooks: [{ clientConfig: { service: { namespace, name: 'hook' } } }],
    })
  const saved = savedOf(
    object('v1', 'Namespace', 'test'),
    service('test/hook', '10.43.0.9'),
    webhook('gone', 'test'),
    webhook('kept', 'shop'),
    object('apiregistration.k8s.io/v1', 'APIService', 'v1.example.com', {
      spec: { service: { namespace: 'test', name: 'hook' } },
    }),
    helmChart('kube-system', 'db', { targetNamespace: 'test', createNamespace: true }),
    helmChart('test', 'web'),
    k3sBinding('test', 'web'),
  )
  const { steps, notes } = planImport(saved, { skip: ['namespace/test'] })
  expect(steps.map(nameOf)).toEqual(['validatingwebhookconfiguration/kept'])
  expect(notes).toMatchObject([{ subject: 'validatingwebhookconfiguration/gone' }])
})

const fromPool = (place: string, spec = {}, annotations = {}) =>
  object(
    'v1',
    'Service',
    place,
    { spec: { type: 'LoadBalancer', ...spec }, status: { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } } },
    { annotations: { 'metallb.io/ip-allocated-from-pool': 'lan', ...annotations } },
  )

test('a Service requests the address that MetalLB gave it, unless it requests one already', () => {
  const saved = savedOf(
    fromPool('a/any'),
    fromPool('a/field', { loadBalancerIP: '192.0.2.7' }),
    fromPool('a/annotation', {}, { 'metallb.universe.tf/loadBalancerIPs': '192.0.2.7' }),
  )
  expect(
    planImport(saved, {}).steps.map(({ object }) => object.metadata.annotations!['metallb.io/loadBalancerIPs']),
  ).toEqual(['192.0.2.7', undefined, undefined])
})

test("Skein takes over the StorageClass of the local-path provisioner's chart", () => {
  const fast = object('storage.k8s.io/v1', 'StorageClass', 'fast', {
    provisioner: 'cluster.local/local-path-provisioner',
  })
  expect(planImport(savedOf(fast), {}).steps[0]!.object.provisioner).toBe('rancher.io/local-path')
})

const node = (metadata: object) => object('v1', 'Node', 'old', {}, metadata)
const flags = JSON.stringify(['server', '--token', 'hush', '--disable', 'servicelb', '--cluster-domain=shop.lan'])

test.each<[string, ApiObject]>([
  ['ran with --disable=servicelb --cluster-domain=shop.lan:', node({ annotations: { 'k3s.io/node-args': flags } })],
  [
    'every node',
    node({ labels: { 'svccontroller.k3s.cattle.io/enablelb': 'true' }, annotations: { 'k3s.io/node-args': '[' } }),
  ],
  [
    'k3s-uninstall.sh deletes',
    object('v1', 'PersistentVolume', 'own', { spec: { hostPath: { path: '/var/lib/rancher/k3s/storage/own' } } }),
  ],
  ['names the node old', helmChart('shop', 'db', { valuesContent: 'nodeSelector:\n  kubernetes.io/hostname: old\n' })],
  ['runtimeClassName', node({ annotations: { 'k3s.io/node-args': '["agent", "--default-runtime", "nvidia"]' } })],
  ['static pod', object('v1', 'Pod', 'kube-system/kube-vip-old', {}, ownedBy(withUid(node({}))))],
  ['192.0.2.7', fromPool('kube-system/traefik', {}, ofAddon('traefik').annotations)],
])('the plan warns: %s', (text, source) => {
  expect(planImport(savedOf(source), { node: ['old=new'] }).notes).toMatchObject([
    { text: expect.stringContaining(text) },
  ])
})

test('a source with WireGuard needs encryption on every node of a cluster with several', () => {
  const node = (name: string, annotations = {}) => object('v1', 'Node', name, {}, { annotations })
  const saved = savedOf(node('a', { 'flannel.alpha.coreos.com/backend-type': 'wireguard' }))
  const encrypting = (name: string) => node(name, { [sharedFlagsAnnotation]: 'encrypt=always' })
  const problems = (nodes: ApiObject[], skip: string[] = []) => {
    const target = { items: nodes.map(itemOf), servedTypes: new Set(['nodes']), isDone: () => false }
    return planImport(saved, { skip }, target).steps.flatMap(({ problem }) => problem ?? [])
  }
  expect(planImport(saved, {}).notes).toMatchObject([{ text: expect.stringContaining('--encrypt always') }])
  expect(problems([encrypting('a'), node('b')])).toEqual([expect.stringContaining('--encrypt always on b,')])
  expect(problems([encrypting('a'), node('b')], ['node/a'])).toEqual([])
  expect(problems([encrypting('a'), encrypting('b')])).toEqual([])
  expect(problems([node('a')])).toEqual([])
})
