import { expect, test } from 'bun:test'
import { startLocalApi } from '../../api/local/local-api.ts'
import { namespaces, pods, priorityclasses, rolebindings } from '../../api/schema/generated/resources.ts'
import type { PodSpec } from '../../api/schema/generated/types/core-v1.ts'
import { systemClock as clock } from '../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import { startTestServer } from '../../test/kubectl/test-server.ts'
import { dataDirectoryAt } from '../framework/data-directory.ts'
import type { MigratedCluster } from './migration.ts'
import { migratedKey } from './state.ts'
import { tenantGrants } from './tenant-grants.ts'

const apiGroup = 'rbac.authorization.k8s.io'
const enforce = 'pod-security.kubernetes.io/enforce'
const containers = [{ name: 'main', image: 'app' }]
const onHost: PodSpec = { containers, hostNetwork: true }
const critical: PodSpec = { containers, priorityClassName: 'system-cluster-critical' }
const [operator, builtIn] = ['example.com/v1', 'apps/v1']

const scenes: Record<string, { spec: PodSpec; owner: string; hasTenant?: false; level?: string }> = {
  host: { spec: onHost, owner: operator },
  priority: { spec: critical, owner: operator, level: 'baseline' },
  refused: { spec: onHost, owner: operator, level: 'baseline' },
  deployed: { spec: onHost, owner: builtIn },
  addon: { spec: onHost, owner: operator, hasTenant: false },
}

const podIn = (namespace: string, name: string) => {
  const { spec, owner } = scenes[namespace]!
  return { metadata: { name, ownerReferences: [{ apiVersion: owner, kind: 'Owner', name: 'a', uid: 'a' }] }, spec }
}

/** Without a server there is no admission, so this stores what release 0.6.0 accepted. */
async function storeScenes(store: MemoryStore): Promise<void> {
  const api = await startLocalApi({ store, clock, log, peer: 'a' })
  const client = api.client('system:test')
  await client.resource(priorityclasses).create({ metadata: { name: 'system-cluster-critical' }, value: 2e9 })
  for (const [name, { hasTenant = true, level }] of Object.entries(scenes)) {
    await client.resource(namespaces).create({ metadata: { name, labels: level ? { [enforce]: level } : {} } })
    await client.resource(pods, name).create(podIn(name, 'first'))
    await client.resource(rolebindings, name).create({
      metadata: { name: 'edit' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'edit' },
      subjects: [{ kind: 'ServiceAccount', name: 'operator' }, ...(hasTenant ? [{ kind: 'Group', name: 'team' }] : [])],
    })
  }
  await api.stop()
}

test("an operator in a tenant's namespace can still replace its pods, and no other namespace gets a grant", async () => {
  const store = new MemoryStore({ clock })
  await storeScenes(store)
  await using cleanup = new AsyncDisposableStack()
  const t = cleanup.adopt(await startTestServer({}, store), (one) => one.stop())
  const view = t.api.registry.view()
  const directory = dataDirectoryAt('/nonexistent')
  const cluster: MigratedCluster = { view, client: t.client, store, nodeName: 'a', directory, isConfirmed: false }
  const replace = async (name: string): Promise<number> => {
    const headers = { 'content-type': 'application/json', 'impersonate-user': `system:serviceaccount:${name}:operator` }
    const init = { method: 'POST', headers, body: JSON.stringify(podIn(name, 'second')) }
    return (await t.fetch(`/api/v1/namespaces/${name}/pods?dryRun=All`, init)).status
  }
  const statuses = () => Promise.all(['host', 'priority', 'addon', 'refused'].map(replace))
  expect(await statuses()).toEqual([403, 403, 201, 403])

  const writes = await tenantGrants.plan(cluster)
  expect(writes).toHaveLength(2)
  for (const write of writes) await write()
  expect(await statuses()).toEqual([201, 201, 201, 403])
  expect(await tenantGrants.plan(cluster)).toEqual([])

  await t.client.resource(namespaces).patch('host', { metadata: { labels: { [enforce]: null } } }, { type: 'merge' })
  await store.commit({
    id: { origin: 'test', counter: 1 },
    class: 'durable',
    author: { user: 'test', peer: 'a' },
    preconditions: [],
    changes: [{ key: migratedKey, value: Buffer.from('{}') }],
  })
  expect(await tenantGrants.plan(cluster)).toEqual([])
})
