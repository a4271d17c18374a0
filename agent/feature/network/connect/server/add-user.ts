import { allowedHostsAnnotation } from '../../../../../api/admission/permissions/host-grants.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  clusterrolebindings,
  clusterroles,
  namespaces,
  rolebindings,
  roles,
} from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal, type RequestOf } from '../../../../framework/admin-rpc.ts'
import { rolesOf } from '../../../access/users/index.ts'
import type { AddedProfile, addUserCall } from '../protocol/rpc.ts'
import { addProfile } from './add-profile.ts'
import { bindingsIn, type Grant, grantNotes, rootNote } from './grant-notes.ts'
import type { Needs } from './needs.ts'
import type { Profiles } from './profiles.ts'
import { firstHostGrants } from './tenants.ts'

type UserRequest = RequestOf<typeof addUserCall>

const apiGroup = 'rbac.authorization.k8s.io'
const fleetRoles = ['skein:viewer', 'skein:operator']

/** The role is bound to the name and is not in the certificate, so it can be changed without a new file. */
export async function addUser(node: Needs, profiles: Profiles, request: UserRequest): Promise<AddedProfile> {
  const { user, days, namespace } = request
  const { certificates, revokedUsers } = node.userCertificates.overview()
  // The name stays on the list after it was added again, and its new roles must then stay.
  const isRevoked =
    revokedUsers.some(({ name }) => name === user) &&
    certificates.every(({ name, state }) => name !== user || state === 'revoked' || state === 'expired')
  const grant = grantRole(node.localApi, request, isRevoked)
  await grant.forgetEarlier()
  const added = await addProfile(node, profiles, { user, days, namespace, groups: [] })
  const notes = await grant.apply().catch(async (error) => {
    await profiles.remove(added.id)
    throw error
  })
  added.notes.push(...notes)
  return added
}

function resolveRole(view: ClusterView, { role: given, namespace }: Grant): { kind: string; role: string } {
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
  return { kind, role }
}

interface PlannedGrant {
  /** Deletes the bindings that `skein user add` created for a revoked name. Call it before the name has a certificate again. */
  forgetEarlier(): Promise<void>
  /** Returns notes for the administrator. */
  apply(): Promise<string[]>
}

/** Throws AdminRefusal, before anything has changed, if the role cannot be granted. */
export function grantRole(api: LocalApi, request: Omit<UserRequest, 'days'>, isRevoked: boolean): PlannedGrant {
  const { user, namespace, force } = request
  const [view, client] = [api.registry.view(), api.client('system:skein:connect')]
  const { kind, role } = resolveRole(view, request)
  const grant = { user, role, namespace }
  const root = force ? undefined : rootNote(view, grant)
  if (root) throw new AdminRefusal(`nothing was added, because ${root}. To accept that, add --force`)
  const hosts = force ? undefined : firstHostGrants(view, grant)
  const notes: string[] = []
  // An object's name cannot contain % or /, and the user's part must not contain the separator.
  const prefix = `skein:user:${user.replace(/[%/:~]/g, (one) => `~${one.charCodeAt(0).toString(16)}`)}:`
  const bindings = (within: string | undefined) =>
    within ? client.resource(rolebindings, within) : client.resource(clusterrolebindings)
  return {
    async forgetEarlier() {
      // A binding to which somebody has added other subjects stays, and `grantNotes` names it.
      const earlier = (isRevoked ? bindingsIn(view) : []).filter(
        (one) => one.metadata!.name!.startsWith(prefix) && one.subjects?.length === 1,
      )
      for (const { metadata } of earlier)
        await bindings(metadata!.namespace)
          .delete(metadata!.name!)
          .catch((error) => isReason(error, 'NotFound') || Promise.reject(error))
      const lost = rolesOf({ name: user, groups: [] }, earlier).join(', ')
      if (lost) notes.push(`${user} was revoked, so the name's earlier roles were taken away: ${lost}`)
    },
    async apply() {
      if (hosts !== undefined) {
        const metadata = { annotations: { [allowedHostsAnnotation]: hosts } }
        await client.resource(namespaces).patch(namespace!, { metadata }, { type: 'merge' })
        const example = `${allowedHostsAnnotation}=${hosts && `${hosts},`}NAME`
        notes.push(
          `the users of ${namespace} cannot add host names: to grant one, run kubectl annotate --overwrite namespace ${namespace} '${example}'`,
        )
      }
      const binding = {
        apiVersion: `${apiGroup}/v1`,
        kind: namespace ? 'RoleBinding' : 'ClusterRoleBinding',
        metadata: { name: prefix + role, namespace },
        roleRef: { apiGroup, kind, name: role },
        subjects: [{ apiGroup, kind: 'User', name: user }],
      }
      await bindings(namespace).patch(prefix + role, binding, { type: 'apply', fieldManager: 'skein', force: true })
      notes.push(...grantNotes(api.registry.view(), grant))
      if (fleetRoles.includes(`skein:${role}`))
        notes.push(`${role} is this cluster's own role of that name: the built-in role is skein:${role}`)
      if (role === 'view' && namespace === undefined)
        notes.push("the role view does not include nodes, sites and the cluster's health: for those, use --role viewer")
      return notes
    },
  }
}
