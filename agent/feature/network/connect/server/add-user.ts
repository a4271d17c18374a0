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
const fleetRoles = ['skein:viewer', 'skein:operator']

/** The role is bound to the name and is not in the certificate, so it can be changed without a new file. */
export async function addUser(
  node: Needs,
  profiles: Profiles,
  { user, days, role: given, namespace }: RequestOf<typeof addUserCall>,
): Promise<AddedProfile> {
  const view = node.localApi.registry.view()
  const exists = (resource: Parameters<typeof view.list>[0], name: string, within?: string) =>
    view.list(resource).some(({ metadata }) => metadata?.name === name && metadata.namespace === within)
  if (namespace !== undefined && !exists(namespaces, namespace))
    throw new AdminRefusal(`there is no namespace "${namespace}": create it first`)
  // A role that an administrator has created with the short name keeps its meaning.
  const isOwn = exists(clusterroles, given) || exists(roles, given, namespace)
  const role = !isOwn && fleetRoles.includes(`skein:${given}`) ? `skein:${given}` : given
  if (fleetRoles.includes(role) && namespace !== undefined)
    throw new AdminRefusal(`the role ${given} applies to the whole cluster: leave out -n, or use view, edit or admin`)
  const kind = exists(clusterroles, role) ? 'ClusterRole' : 'Role'
  if (kind === 'Role' && !exists(roles, role, namespace))
    throw new AdminRefusal(
      fleetRoles.includes(role)
        ? `the role ${given} does not exist yet: upgrade the leader to this release`
        : `there is no role "${role}": use viewer, operator, view, edit, admin, cluster-admin, or a role that you have created`,
    )
  const notes = grantNotes(view, { user, role, namespace })
  if (fleetRoles.includes(`skein:${role}`))
    notes.push(`${role} is this cluster's own role of that name: the built-in role is skein:${role}`)
  if (role === 'view' && namespace === undefined)
    notes.push("the role view does not include nodes, sites and the cluster's health: for those, use --role viewer")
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
