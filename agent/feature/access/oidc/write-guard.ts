import type { Authorizer } from '../../../../api/auth/authorizer.ts'
import { forbidden } from '../../../../api/object/status.ts'
import type { AdmissionPlugin } from '../../../../api/resource/admission.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import { configurationName } from './settings.ts'

const impersonation = {
  verb: 'impersonate',
  isResource: true,
  group: '',
  version: 'v1',
  subresource: '',
  namespace: '',
  name: '',
  path: '',
}

/** Many operators may write ConfigMaps in kube-system. Adding an issuer would let them act as any user. */
export function writeGuard(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'AuthenticationConfiguration',
    validate({ name, namespace, definition, object, context }) {
      if ((object?.metadata.name ?? name) !== configurationName || namespace !== settingsNamespace) return
      if (definition.resource !== 'configmaps' || definition.group !== '' || context.isTrusted) return
      const allows = (resource: string) =>
        authorizer.authorize({ ...impersonation, resource, user: context.user }).allowed
      if (!allows('users') || !allows('groups'))
        throw forbidden(
          definition,
          configurationName,
          'changing it needs the permission to impersonate all users and groups',
        )
    },
  }
}
