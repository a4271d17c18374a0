import { expect, test } from 'bun:test'
import { ownNamespace } from './own-namespace.ts'

test('a user starts in a namespace in which they have a role', () => {
  const binding = (namespace: string, kind: string, name: string) => ({
    metadata: { namespace },
    roleRef: { apiGroup: '', kind: 'ClusterRole', name: 'view' },
    subjects: [{ kind, name }],
  })
  const bindings = [
    binding('common', 'Group', 'system:authenticated'),
    binding('shop', 'User', 'ann'),
    binding('lab', 'Group', 'testers'),
  ]
  const of = (name: string, ...groups: string[]) =>
    ownNamespace(bindings, { name, groups: [...groups, 'system:authenticated'] })
  expect([of('ann'), of('bob', 'testers'), of('testers')]).toEqual(['shop', 'lab', undefined])
})
