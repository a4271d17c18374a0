import type { Authorizer } from '../../../../../api/auth/authorizer.ts'
import { RbacAuthorizer } from '../../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../../api/auth/rbac-source.ts'
import { forbidden } from '../../../../../api/object/status.ts'
import type { AdmissionPlugin } from '../../../../../api/resource/admission.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { changesBackupDestinations } from '../../../../framework/settings.ts'

const readingSecrets = {
  verb: 'get',
  isResource: true,
  group: '',
  version: 'v1',
  resource: 'secrets',
  subresource: '',
  namespace: '',
  name: '',
  path: '',
}

/** Many operators may write to kube-system. A destination receives all Secrets, so only those who may read them can set one. */
export function destinationGuard(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'BackupDestinations',
    validate(request) {
      const { definition, name, object, context } = request
      if (context.isTrusted || !changesBackupDestinations(request)) return
      if (authorizer.authorize({ ...readingSecrets, user: context.user }).allowed) return
      throw forbidden(
        definition,
        object?.metadata.name ?? name,
        'changing where backups go needs the permission to get the Secrets of all namespaces',
      )
    },
  }
}

export const admissionPlugins = (registry: Registry): AdmissionPlugin[] => [
  destinationGuard(new RbacAuthorizer(rbacSource(registry))),
]
