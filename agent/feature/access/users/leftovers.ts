import { resourcePrefix } from '../../../../api/resource/cache/key.ts'
import type { Registry } from '../../../../api/resource/registry.ts'
import {
  clusterrolebindings,
  configmaps,
  rolebindings,
  secrets,
  serviceaccounts,
} from '../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { RoleBinding } from '../../../../api/schema/generated/types/rbac-v1.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import type { Leftover } from './rpc.ts'

const tokenTypes = ['kubernetes.io/service-account-token', 'bootstrap.kubernetes.io/token']
const maxVersions = 100

/** The bindings that name a user, and the bindings, service accounts, token Secrets and cluster settings that the user wrote within the history. */
export async function leftoversOf(registry: Registry, user: string): Promise<Leftover[]> {
  const found: Leftover[] = []
  for (const resource of [clusterrolebindings, rolebindings, serviceaccounts, secrets, configmaps]) {
    for (const object of registry.view().list(resource, resource === configmaps ? settingsNamespace : undefined)) {
      if (resource === secrets && !tokenTypes.includes((object as Secret).type ?? '')) continue
      const { namespace, name = '' } = object.metadata
      const key = `${resourcePrefix(resource)}${namespace ? `${namespace}/` : ''}${name}`
      const isAuthor = (await registry.store.history(key, maxVersions)).some(({ author }) => author.user === user)
      const isSubject = (object as Partial<RoleBinding>).subjects?.some(
        (one) => one.kind === 'User' && one.name === user,
      )
      if (isAuthor || isSubject)
        found.push({
          kind: resource.kind,
          namespace,
          name,
          reason: isAuthor ? 'written by the user' : 'names the user',
        })
    }
  }
  return found
}
