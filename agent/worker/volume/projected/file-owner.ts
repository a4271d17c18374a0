import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'

/** The user that all containers of a pod run as, where the pod says so. Upstream: FsUserFrom. */
export function onlyUser({ spec }: Pod): number | undefined {
  const { containers, initContainers = [], securityContext } = spec!
  const users = [...initContainers, ...containers].map(
    (container) => container.securityContext?.runAsUser ?? securityContext?.runAsUser,
  )
  return users.every((user) => user === users[0]) ? users[0] : undefined
}
