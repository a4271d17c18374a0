import type { RoleBinding } from '../../../../../api/schema/generated/types/rbac-v1.ts'

export interface NamedUser {
  name: string
  groups: readonly string[]
}

/** The first namespace with a RoleBinding for the user. Groups that all users have, such as system:authenticated, do not count. */
export function ownNamespace(bindings: readonly RoleBinding[], user: NamedUser): string | undefined {
  const groups = user.groups.filter((group) => !group.startsWith('system:'))
  const own = bindings.filter(({ metadata, subjects }) =>
    subjects?.some(({ kind, name, namespace = metadata?.namespace }) => {
      if (kind === 'Group') return groups.includes(name)
      return user.name === (kind === 'User' ? name : `system:serviceaccount:${namespace}:${name}`)
    }),
  )
  const namespaces = own.map(({ metadata }) => metadata?.namespace).sort()
  return namespaces.find((name) => user.name.startsWith(`system:serviceaccount:${name}:`)) ?? namespaces[0]
}
