import { RbacAuthorizer } from '../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../api/auth/rbac-source.ts'
import type { AdmissionPlugin } from '../../../../api/resource/admission.ts'
import type { Registry } from '../../../../api/resource/registry.ts'
import { accountGuard } from './account-guard.ts'
import { valuesGuard } from './values-guard.ts'

export function admissionPlugins(registry: Registry): AdmissionPlugin[] {
  const authorizer = new RbacAuthorizer(rbacSource(registry))
  return [valuesGuard(authorizer), accountGuard(authorizer)]
}
