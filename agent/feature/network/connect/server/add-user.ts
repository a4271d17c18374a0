import {
  clusterrolebindings,
  clusterroles,
  namespaces,
  rolebindings,
  roles,
} from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal, type RequestOf } from '../../../../framework/admin-rpc.ts'
import type { AddedProfile, addUserCall } from '../protocol/rpc.ts'
import { addProfile } from './add-profile.ts'
import { grantNotes } from './grant-notes.ts'
import type { Needs } from './needs.ts'
import type { Profiles } from './profiles.ts'

const apiGroup = 'rbac.authorization.k8s.io'

/** The role is bound to the name and is not in the certificate, so it can be changed without a new file. */
export async function addUser(
  node: Needs,
  profiles: Profiles,
  { user, days, role, namespace }: RequestOf<typeof addUserCall>,
): Promise<AddedProfile> {
  const view = node.localApi.registry.view()
  const exists = (resource: Parameters<typeof view.list>[0], name: string, within?: string) =>
    view.list(resource).some(({ metadata }) => metadata?.name === name && metadata.namespace === within)
  if (namespace !== undefined && !exists(namespaces, namespace))
    throw new AdminRefusal(`there is no namespace "${namespace}": create it first`)
  const kind = exists(clusterroles, role) ? 'ClusterRole' : 'Role'
  if (kind === 'Role' && !exists(roles, role, namespace))
    throw new AdminRefusal(
      `there is no role "${role}": use view, edit, admin, cluster-admin, or a role that you have created`,
    )
  const notes = grantNotes(view, { user, role, namespace })
  const added = await addProfile(node, profiles, { user, days, namespace, groups: [] })
  added.notes.push(...notes)
  // An object's name cannot contain % or /, and the user's part must not contain the separator.
  const name = `skein:user:${user.replace(/[%/:~]/g, (one) => `~${one.charCodeAt(0).toString(16)}`)}:${role}`
  const binding = {
    apiVersion: `${apiGroup}/v1`,
    kind: namespace ? 'RoleBinding' : 'ClusterRoleBinding',
    metadata: { name, namespace },
    roleRef: { apiGroup, kind, name: role },
    subjects: [{ apiGroup, kind: 'User', name: user }],
  }
  const client = node.localApi.client('system:skein:connect')
  const bindings = namespace ? client.resource(rolebindings, namespace) : client.resource(clusterrolebindings)
  await bindings.patch(name, binding, { type: 'apply', fieldManager: 'skein', force: true }).catch(async (error) => {
    await profiles.remove(added.id)
    throw error
  })
  return added
}
