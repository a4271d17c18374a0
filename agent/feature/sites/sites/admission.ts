import { RbacAuthorizer } from '../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../api/auth/rbac-source.ts'
import type { AdmissionPlugin } from '../../../../api/resource/admission.ts'
import type { Registry } from '../../../../api/resource/registry.ts'
import { bindingGuard } from './binding-guard.ts'
import { siteDeletionGuard } from './site-admission/deletion-guard.ts'
import { newNamespaces } from './site-admission/new-namespaces.ts'

export const admissionPlugins = (registry: Registry): AdmissionPlugin[] => [
  siteDeletionGuard,
  newNamespaces,
  bindingGuard(new RbacAuthorizer(rbacSource(registry))),
]
