import type { Client } from '../client/client.ts'
import { ignoreAlreadyExists, isReason } from '../object/api-error.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import {
  clusterrolebindings,
  clusterroles,
  priorityclasses,
  rolebindings,
  roles,
} from '../schema/generated/resources.ts'
import type { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '../schema/generated/types/rbac-v1.ts'
import { authenticationReader, bootstrapBindings, bootstrapRoles } from './bootstrap-roles.ts'
import { reconciled } from './reconcile.ts'

const priorityClasses = [
  {
    name: 'system-node-critical',
    value: 2_000_001_000,
    description: 'Used for system critical pods that must not be moved from their current node.',
  },
  {
    name: 'system-cluster-critical',
    value: 2_000_000_000,
    description:
      'Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.',
  },
]

/** Upstream's two system classes. Safe to repeat. */
export async function ensurePriorityClasses(client: Client): Promise<void> {
  for (const { name, value, description } of priorityClasses) {
    const object = { metadata: { name }, value, description, preemptionPolicy: 'PreemptLowerPriority' }
    await client.resource(priorityclasses).create(object).catch(ignoreAlreadyExists)
  }
}

/**
 * Makes upstream's roles and bindings where they are missing, and adds to old ones what they lack. Safe to repeat, on
 * any node. Upstream: pkg/registry/rbac/rest.
 */
export async function ensureBootstrapRoles(client: Client): Promise<void> {
  // Together, since each alone would wait for the disk.
  await Promise.all(bootstrapRoles().map((object) => ensure(client, clusterroles, object as ClusterRole)))
  const bindings = bootstrapBindings() as unknown as ClusterRoleBinding[]
  await Promise.all(bindings.map((object) => ensure(client, clusterrolebindings, object)))
  const { role, binding } = authenticationReader()
  await ensure(client, roles, role)
  await ensure(client, rolebindings, binding)
}

async function ensure<T extends ClusterRole | ClusterRoleBinding | Role | RoleBinding>(
  client: Client,
  ref: ResourceRef<T>,
  wanted: T,
): Promise<void> {
  const all = client.resource(ref, wanted.metadata!.namespace)
  for (let attempt = 1; ; attempt++) {
    try {
      const present = await all.get(wanted.metadata!.name!)
      const next = reconciled(present, wanted)
      if (next) await all.update(next)
      return
    } catch (error) {
      // Conflict: an admin was faster, so again on what they made of it.
      if (attempt >= 5 || !(isReason(error, 'NotFound') || isReason(error, 'Conflict'))) throw error
      if (isReason(error, 'NotFound')) await all.create(wanted).catch(ignoreAlreadyExists)
    }
  }
}
