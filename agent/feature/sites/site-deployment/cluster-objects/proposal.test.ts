import { expect, test } from 'bun:test'
import { mergedSubjects, objectsFor, readProposal } from './proposal.ts'

const apiVersion = 'rbac.authorization.k8s.io/v1'
const read = (namespace: string, objects: object[]) =>
  readProposal({
    metadata: { namespace },
    binaryData: { 'objects.json.gz': Buffer.from(Bun.gzipSync(JSON.stringify(objects))).toString('base64') },
  })
const role = (name: string, verbs = ['get'], labels = {}) => ({
  apiVersion,
  kind: 'ClusterRole',
  metadata: { name, labels },
  rules: [{ verbs }],
})
const account = (namespace: string) => ({ kind: 'ServiceAccount', name: 'a', namespace })
const binding = (name: string, roleName: string, namespace: string) => ({
  apiVersion,
  kind: 'ClusterRoleBinding',
  metadata: { name },
  roleRef: { name: roleName },
  subjects: [account(namespace)],
})

test('the digest is the same in each site and chart version, and changes with a permission', () => {
  const chart = (namespace: string, version: string, verbs: string[]) =>
    read(namespace, [role('a', verbs, { 'helm.sh/chart': version }), binding(`a-${namespace}`, 'a', namespace)])
  const first = chart('shop-1', '1', ['get'])
  expect(chart('shop-2', '2', ['get']).digest).toBe(first.digest)
  expect(chart('shop-1', '1', ['*']).digest).not.toBe(first.digest)
  expect(objectsFor(first, 'shop-3')[1]).toMatchObject(binding('a-shop-3', 'a', 'shop-3'))
})

test.each([
  ['is a namespace', { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'a' } }],
  ['cannot share it', { apiVersion: 'a/v1', kind: 'Hook', metadata: { name: 'a' }, service: { namespace: 'cluster' } }],
  [
    'cannot share it',
    { ...binding('a', 'a', 'b'), subjects: [{ kind: 'Group', name: 'system:serviceaccounts:cluster' }] },
  ],
  ['not in the chart', binding('cluster-a', 'cluster-admin', 'cluster')],
  ['cannot be read', { kind: 'Nameless' }],
])('a proposal is refused with "%s"', (message, object) => {
  expect(() => read('cluster', [object])).toThrow(message)
})

test("a shared binding keeps other sites' subjects, and loses those that nobody approved", () => {
  const stored = [account('shop-2'), account('stranger'), { kind: 'User', name: 'eve' }]
  expect(mergedSubjects([account('shop-1')], stored, ['shop-2'])).toEqual([account('shop-1'), account('shop-2')])
})
