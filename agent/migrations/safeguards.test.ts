import { afterEach, beforeEach, describe, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type LocalApi, startLocalApi } from '../../api/local/local-api.ts'
import type { KubernetesObject } from '../../api/object/object.ts'
import type { ResourceRef } from '../../api/object/resource-ref.ts'
import { bindingLabels, siteLabel } from '../../api/object/site.ts'
import {
  configmaps,
  endpointslices,
  ingresses,
  namespaces,
  networkpolicies,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  secrets,
  services,
} from '../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import { configMap as recorded } from '../../test/fixtures/safeguards-0.6.0/objects.json'
import { SavedRegistries } from '../feature/applications/registries/saved-registries.ts'
import { parseRegistriesSecret } from '../feature/applications/registries/settings.ts'
import { dataDirectoryAt } from '../framework/data-directory.ts'
import type { MigratedCluster } from './migration.ts'
import { MigrationRefused, Migrator } from './migrator.ts'
import { safeguards } from './safeguards.ts'

let api: LocalApi
let cluster: MigratedCluster

const of = (ref: ResourceRef, namespace?: string) => cluster.client.resource(ref, namespace)
const create = (ref: ResourceRef, namespace: string | undefined, name: string, fields: object = {}) => {
  const { metadata, ...rest } = fields as KubernetesObject
  return of(ref, namespace).create({ metadata: { name, ...metadata }, ...rest })
}
const setStatus = (ref: ResourceRef, namespace: string | undefined, name: string, status: object) =>
  of(ref, namespace).patch(name, { status }, { type: 'merge' }, 'status')
const stored = () => cluster.view.get(configmaps, 'kube-system', recorded.metadata.name)?.object

function migrate({ isConfirmed = false, isOnTrial = true } = {}): Promise<void> {
  const levels = { isConfirmed, raise: async () => [] }
  return new Migrator({ ...cluster, migrations: [safeguards], levels, isOnTrial, log }).run()
}

beforeEach(async () => {
  const store = new MemoryStore({ clock })
  api = await startLocalApi({ store, clock, log, peer: 'one' })
  const directory = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-safeguards-')))
  const [view, client] = [api.registry.view(), api.client('system:skein:test')]
  cluster = { view, client, store, directory, nodeName: 'one', isConfirmed: false }
  for (const name of ['kube-system', 'shop']) await create(namespaces, undefined, name)
})
afterEach(async () => {
  await api.stop()
  rmSync(cluster.directory.root, { recursive: true })
})

describe('the ConfigMap', () => {
  const settings = () => of(configmaps, 'kube-system')

  test.each([
    ['is missing', undefined],
    ['is false', { data: { enabled: 'false' } }],
    ['is empty', { data: undefined }],
    ['is false and immutable', { data: { enabled: 'false' }, immutable: true }],
  ])('becomes what 0.6.0 stores in a new cluster if it %s', async (_, fields) => {
    if (fields) await settings().create({ ...recorded, ...fields })
    await migrate()
    expect(stored()).toMatchObject(recorded)
    expect(await safeguards.plan(cluster)).toEqual([])
  })

  test('of a cluster that 0.6.0 created is not written', async () => {
    await settings().create(recorded)
    expect(await safeguards.plan(cluster)).toEqual([])
  })

  test('is restored after confirmation too, for a node of 0.6.0 that returns', async () => {
    await migrate()
    await settings().delete(recorded.metadata.name)
    await migrate({ isConfirmed: true })
    expect(stored()).toMatchObject(recorded)
  })

  test('is not created in a new cluster', async () => {
    await migrate({ isConfirmed: true })
    expect(stored()).toBeUndefined()
  })
})

describe('an objection', () => {
  const objections = async (): Promise<string[]> => safeguards.objections!(cluster)
  const naming = (...texts: string[]) => texts.map((text) => expect.stringContaining(text))
  const publish = (text: string) =>
    create(services, 'shop', 'git', {
      metadata: { annotations: { 'skein.local/publish': text } },
      spec: { selector: { app: 'git' }, ports: [{ name: 'ssh', port: 22, targetPort: 'ssh' }] },
    })
  const createPod = (name: string, spec: object = {}, metadata: object = {}) =>
    create(pods, 'shop', name, { metadata, spec: { containers: [{ name: 'main', image: 'app' }], ...spec } })
  const loginForAll = 'configs: { "*": { auth: { username: a, password: hunter2 } } }'

  test('ends a trial before anything is written, unless the administrator has accepted the safeguards', async () => {
    await publish('nobody.example.com')
    const refusal = await migrate().catch((error) => error)
    expect(refusal).toBeInstanceOf(MigrationRefused)
    expect(refusal.message).toMatch(/^see the release notes: .*shop\/git publishes nobody.example.com/)
    expect(stored()).toBeUndefined()
    await of(configmaps, 'kube-system').create(recorded)
    await migrate()
  })

  test('does not stop an upgrade by hand or a restore', async () => {
    await publish('nobody.example.com')
    await migrate({ isOnTrial: false })
    expect(stored()).toMatchObject(recorded)
  })

  test('names a published host until an Ingress has it', async () => {
    await publish('a.example.com, b.example.org')
    expect(await objections()).toEqual(naming('a.example.com', 'b.example.org'))
    await create(ingresses, 'shop', 'web', { spec: { rules: [{ host: 'a.example.com' }, { host: '*.example.org' }] } })
    expect(await objections()).toEqual([])
  })

  test('names a published port until the NetworkPolicies of its pods admit all clients', async () => {
    const policy = (name: string, app: string, ingress?: object[]) =>
      create(networkpolicies, 'shop', name, { spec: { podSelector: { matchLabels: { app } }, ingress } })
    const from = (cidr: string, port: number) => [{ from: [{ ipBlock: { cidr } }], ports: [{ port }] }]
    await publish('2222:22')
    await policy('of-others', 'db')
    expect(await objections()).toEqual([])
    await policy('deny', 'git')
    expect(await objections()).toEqual(naming('shop/git publishes port 2222'))
    await create(endpointslices, 'shop', 'git-1', {
      metadata: { labels: { 'kubernetes.io/service-name': 'git' } },
      addressType: 'IPv4',
      ports: [{ name: 'ssh', port: 8022 }],
      endpoints: [{ addresses: ['10.42.0.5'] }],
    })
    await policy('office', 'git', from('192.0.2.0/24', 8022))
    await policy('service-port', 'git', from('0.0.0.0/0', 22))
    expect(await objections()).toHaveLength(1)
    await policy('all', 'git', from('0.0.0.0/0', 8022))
    expect(await objections()).toEqual([])
  })

  test.each([
    [loginForAll, ['the Secret kube-system/skein-registries']],
    [loginForAll.replace('*', 'own.test'), []],
    ['configs: { "*": { tls: { insecure_skip_verify: true } } }', []],
    ['{{', []],
  ])('for the registries %s names %j', async (text, expected) => {
    await create(secrets, 'kube-system', 'skein-registries', { stringData: { 'registries.yaml': text } })
    expect(await objections()).toEqual(naming(...expected))
    expect((await objections()).join()).not.toContain('hunter2')
  })

  test("names this node's registries.yaml", async () => {
    const path = cluster.directory.savedRegistries
    mkdirSync(dirname(path), { recursive: true })
    new SavedRegistries(path, '/any/registries.yaml').write(parseRegistriesSecret({ 'registries.yaml': loginForAll }))
    expect(await objections()).toEqual(naming('registries.yaml on one'))
  })

  test.each([
    ['two', '10.42.7.5', {}, 0],
    ['two', '10.200.0.5', {}, 1],
    ['two', '192.168.1.5', { hostNetwork: true }, 0],
    // The host of this test has no route to the pod.
    ['one', '10.42.7.5', {}, 1],
  ])('for a pod on %s at %s with %j is raised %d times', async (nodeName, ip, spec, count) => {
    await create(nodes, undefined, nodeName, { spec: { podCIDR: '10.42.7.0/24' } })
    await createPod('web', { nodeName, ...spec })
    await setStatus(pods, 'shop', 'web', { phase: 'Running', podIP: ip, podIPs: [{ ip }] })
    expect(await objections()).toEqual(naming(...Array(count).fill('such as shop/web, will start no containers')))
  })

  test('names a protected namespace with CSI volumes', async () => {
    const common = { accessModes: ['ReadWriteOnce'] }
    await create(persistentvolumes, undefined, 'disk', {
      spec: { ...common, capacity: { storage: '1Gi' }, csi: { driver: 'san.example.com', volumeHandle: 'disk' } },
    })
    await create(persistentvolumeclaims, 'shop', 'data', {
      spec: { ...common, resources: { requests: { storage: '1Gi' } }, volumeName: 'disk' },
    })
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'u', controller: true }]
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
    for (const name of ['db-0', 'db-1']) await createPod(name, { volumes }, { ownerReferences })
    expect(await objections()).toEqual([])
    await of(namespaces).patch('shop', { metadata: { labels: bindingLabels('lyon') } }, { type: 'merge' })
    expect(await objections()).toEqual(naming('protected namespace shop'))
  })

  test.each([
    ['registry.k8s.io/external-dns/external-dns:v0.20.0', 'lyon', ['external-dns']],
    ['docker.io/rook/ceph:v1.18.0', 'paris', ['Rook']],
    ['docker.io/rook/ceph:v1.18.0', 'lyon', []],
    ['nginx', 'paris', []],
  ])('for %s, with a second node in %s, names %j until host-ip is chosen', async (image, site, expected) => {
    await create(nodes, undefined, 'one', { metadata: { labels: { [siteLabel]: 'lyon' } } })
    await create(nodes, undefined, 'two', { metadata: { labels: { [siteLabel]: site } } })
    await createPod('reader', { containers: [{ name: 'main', image }] })
    expect(await objections()).toEqual(naming(...expected))
    await create(configmaps, 'kube-system', 'skein-node-settings', { data: { all: 'host-ip=overlay\n' } })
    expect(await objections()).toEqual([])
  })
})
