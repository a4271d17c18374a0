import { expect, mock, test } from 'bun:test'
import type { Attributes } from '../object/access-attributes.ts'
import { RbacAuthorizer } from './rbac.ts'

/** Each role allows the verb that is its name, followed by its namespace. */
const role = (name: string, namespace = '', gathers?: string[]) => ({
  metadata: { name, namespace, labels: { name } },
  rules: [{ verbs: [name + namespace], apiGroups: [''], resources: ['pods'] }],
  aggregationRule: gathers && { clusterRoleSelectors: gathers.map((name) => ({ matchLabels: { name } })) },
})

function authorizerWith(namespace: string, roleRef: string, ...subjects: object[]) {
  const [kind, name] = roleRef.split('/')
  const binding = {
    kind: namespace ? 'RoleBinding' : 'ClusterRoleBinding',
    metadata: { name: 'b', namespace: namespace || 'ignored' },
    roleRef: { kind, name },
    subjects,
  }
  const objects: Record<string, object[]> = {
    clusterroles: [
      role('get'),
      role('list'),
      role('watch'),
      role('view', '', ['get', 'edit']),
      role('edit', '', ['edit', 'view', 'list']),
    ],
    roles: [role('list', 'A'), role('get', 'B'), role('get', 'A')],
    [`${binding.kind.toLowerCase()}s`]: [binding],
  }
  const source = { changes: 0, list: mock((resource: string) => (objects[resource] ?? []) as never) }
  const rbac = new RbacAuthorizer(source)
  const ask = (verb: string, namespace: string, caller = user) =>
    rbac.authorize({
      user: caller,
      verb,
      namespace,
      isResource: true,
      group: '',
      resource: 'pods',
      subresource: '',
    } as Attributes)
  return { rbac, ask, source, objects, binding }
}
const user = { name: 'system:serviceaccount:A:till', groups: ['staff'] }
const [staff, till] = [
  { kind: 'Group', name: 'staff' },
  { kind: 'ServiceAccount', name: 'till' },
]

test.each<[string, string, object, string]>([
  ['', 'ClusterRole/get', staff, 'get|get|get'],
  ['A', 'ClusterRole/get', { kind: 'User', name: user.name }, '|get|'],
  ['A', 'ClusterRole/edit', staff, '|get,list|'],
  ['A', 'Role/get', till, '|getA|'],
  ['B', 'Role/get', till, '||'],
  ['B', 'Role/get', { ...till, namespace: 'A' }, '||getB'],
  ['A', 'Role/get', { ...till, kind: 'Robot' }, '||'],
  ['A', 'Role/get', { ...staff, kind: 'User' }, '||'],
  ['B', 'Role/list', staff, '||'],
  ['', 'Role/get', staff, '||'],
])('a binding in %j of %s to %j allows, in the cluster|A|B: %s', (namespace, roleRef, subject, expected) => {
  const { rbac, ask } = authorizerWith(namespace, roleRef, subject)
  const everywhere = (verbsIn: (where: string) => string[]) => ['', 'A', 'B'].map(verbsIn).join('|')
  expect(
    everywhere((where) => ['get', 'getA', 'getB', 'list', 'watch'].filter((verb) => ask(verb, where).allowed)),
  ).toBe(expected)
  expect(
    everywhere((where) =>
      rbac
        .rulesFor(user, where)
        .flatMap(({ verbs }) => verbs)
        .sort(),
    ),
  ).toBe(expected)
})

test.each([
  ['', '"b"'],
  ['A', '"b/A"'],
])('bindings in %j add up, and end when they are deleted', (namespace, name) => {
  const { ask, source, objects, binding } = authorizerWith(namespace, 'ClusterRole/get', staff)
  const bindings = objects[`${binding.kind.toLowerCase()}s`]!
  bindings.push({ ...binding, roleRef: { kind: 'ClusterRole', name: 'list' } })
  expect(ask('get', 'A').reason).toContain(`RoleBinding ${name}`)
  expect([ask('list', 'A').allowed, source.list.mock.calls.length]).toEqual([true, 4])
  bindings.pop()
  source.changes++
  expect(ask('list', 'A').allowed).toBe(false)
})

test('system:masters needs no binding, and roles are found by kind, namespace and name', () => {
  const { rbac, ask } = authorizerWith('', '')
  const master = { name: 'root', groups: ['system:masters'] }
  expect([ask('delete', '', master).allowed, rbac.rulesFor(master, '').length]).toEqual([true, 2])
  const verbsOf = (kind: string) => ['get', 'none'].map((name) => rbac.rulesOfRole(kind, 'A', name)?.[0]?.verbs[0])
  expect(['Role', 'ClusterRole'].flatMap(verbsOf)).toEqual(['getA', undefined, 'get', undefined])
})
