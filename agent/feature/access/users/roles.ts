import { privilegedGroup } from '../../../../api/auth/authorizer.ts'
import type { RoleBinding } from '../../../../api/schema/generated/types/rbac-v1.ts'
import type { CertificateSummary } from './shared/summary.ts'

/** Leaves out the roles that every authenticated user has. Pure. */
export function rolesOf(
  { name, groups }: Pick<CertificateSummary, 'name' | 'groups'>,
  bindings: readonly Pick<RoleBinding, 'metadata' | 'roleRef' | 'subjects'>[],
): string[] {
  if (groups.includes(privilegedGroup)) return ['cluster-admin']
  const roles = bindings
    .filter(({ subjects }) =>
      subjects?.some((one) =>
        one.kind === 'User' ? one.name === name : one.kind === 'Group' && groups.includes(one.name),
      ),
    )
    .map(({ metadata, roleRef }) => (metadata?.namespace ? `${metadata.namespace}/${roleRef.name}` : roleRef.name))
  return [...new Set(roles)].sort()
}
