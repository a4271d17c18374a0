import { afterEach, beforeEach, expect, test } from 'bun:test'
import { systemClock } from '../../mesh/clock/clock.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import { type LocalApi, startLocalApi } from '../local/local-api.ts'
import { clusterrolebindings, clusterroles, namespaces } from '../schema/generated/resources.ts'
import type { PolicyRule } from './authorizer.ts'
import { ensureBootstrapRoles } from './bootstrap.ts'
import { bootstrapRoles } from './bootstrap-roles.ts'

let store: MemoryStore
let api: LocalApi

beforeEach(async () => {
  store = new MemoryStore({ clock: systemClock })
  api = await startLocalApi({ store, clock: systemClock, log: silentLogger, peer: 'a' })
  const client = api.client('leader')
  await client.resource(namespaces).create({ metadata: { name: 'kube-system' } })
  await ensureBootstrapRoles(client)
})
afterEach(async () => {
  await api.stop()
  await store.close()
})

const group = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Group' }
const own = { verbs: ['get'], apiGroups: ['example.com'], resources: ['things'] }

test('the next leader writes nothing when nothing is missing', async () => {
  const before = store.revision
  await ensureBootstrapRoles(api.client('leader'))
  expect(store.revision).toBe(before)
})

test('what admins added to default roles and bindings stays, what is missing comes back', async () => {
  const bindings = api.client('admin').resource(clusterrolebindings)
  const roles = api.client('admin').resource(clusterroles)
  const binding = await bindings.get('cluster-admin')
  await bindings.update({ ...binding, subjects: [{ ...group, name: 'our-admins' }] })
  const role = await roles.get('system:discovery')
  await roles.update({
    ...role,
    rules: [own],
    metadata: { ...role.metadata, labels: { 'kubernetes.io/bootstrapping': 'ours' } },
  })
  const gathering = await roles.get('view')
  const ours = { matchLabels: { 'example.com/to-view': 'true' } }
  await roles.update({ ...gathering, aggregationRule: { clusterRoleSelectors: [ours] } })

  await ensureBootstrapRoles(api.client('leader'))

  expect((await bindings.get('cluster-admin')).subjects?.map(({ name }) => name)).toEqual([
    'our-admins',
    'system:masters',
  ])
  const completed = await roles.get('system:discovery')
  expect(completed.rules).toContainEqual(own)
  expect(completed.rules).toContainEqual({ verbs: ['get'], nonResourceURLs: ['/version'] })
  expect(completed.metadata?.labels).toMatchObject({ 'kubernetes.io/bootstrapping': 'ours' })
  const selectors = (await roles.get('view')).aggregationRule?.clusterRoleSelectors
  expect(selectors).toHaveLength(2)
  expect(selectors).toContainEqual(ours)
})

test('autoupdate "false" keeps a role and a binding as they are', async () => {
  const metadata = { annotations: { 'rbac.authorization.kubernetes.io/autoupdate': 'false' } }
  const bindings = api.client('admin').resource(clusterrolebindings)
  const roles = api.client('admin').resource(clusterroles)
  await bindings.patch('system:basic-user', { metadata, subjects: null }, { type: 'merge' })
  await roles.patch('system:basic-user', { metadata, rules: [own] }, { type: 'merge' })
  await ensureBootstrapRoles(api.client('leader'))
  expect((await bindings.get('system:basic-user')).subjects ?? []).toEqual([])
  expect((await roles.get('system:basic-user')).rules).toEqual([own])
})

test("an admin's binding to another role under a default name gets no default subjects", async () => {
  const bindings = api.client('admin').resource(clusterrolebindings)
  await bindings.delete('system:discovery')
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' }
  await bindings.create({ metadata: { name: 'system:discovery' }, roleRef, subjects: [{ ...group, name: 'few' }] })
  await ensureBootstrapRoles(api.client('leader'))
  expect((await bindings.get('system:discovery')).subjects).toEqual([{ ...group, name: 'few' }])
})

test('who may edit a namespace sends no traffic elsewhere, and sees all events', () => {
  const permissions = (name: string) => {
    const rules = bootstrapRoles().find(({ metadata }) => metadata.name === name)!.rules as Required<PolicyRule>[]
    return new Set(
      rules.flatMap(({ verbs, apiGroups, resources }) =>
        apiGroups.flatMap((group) => resources.flatMap((one) => verbs.map((verb) => `${verb} ${group}/${one}`))),
      ),
    )
  }
  for (const role of ['system:aggregate-to-edit', 'system:aggregate-to-admin']) {
    for (const resource of ['/endpoints', 'discovery.k8s.io/endpointslices']) {
      expect(['create', 'update', 'patch'].filter((verb) => permissions(role).has(`${verb} ${resource}`))).toEqual([])
    }
  }
  expect(permissions('system:aggregate-to-view')).toContain('get /endpoints')
  expect(permissions('system:aggregate-to-view')).toContain('watch events.k8s.io/events')
  expect(permissions('system:aggregate-to-edit')).toContain('create events.k8s.io/events')
})
