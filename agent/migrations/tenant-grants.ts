/**
 * Releases up to 0.6.0 let tenants run any pod. Built-in controllers still replace such pods, but admission would refuse an operator
 * that acts for a tenant. This migration therefore grants a namespace what its operators' pods use.
 */

import { podSecurityConfiguration } from '../../api/admission/pod-security/configuration.ts'
import { podSpecs } from '../../api/admission/pod-security/pod-specs.ts'
import { policyOf } from '../../api/admission/pod-security/policy.ts'
import { type MissingGrant, missingGrants, podOf } from '../../api/admission/tenant/pod-grants.ts'
import { opaqueOwnersOf, Tenants } from '../../api/admission/tenant/tenants.ts'
import { RbacAuthorizer } from '../../api/auth/rbac.ts'
import type { ApiObject } from '../../api/object/object.ts'
import type { ClusterView } from '../../api/resource/definition.ts'
import { namespaces, roles } from '../../api/schema/generated/resources.ts'
import type { MigratedCluster, ObjectMigration, Write } from './migration.ts'
import { migratedKey } from './state.ts'

function grantsInUse(view: ClusterView, tenants: Tenants, namespace: string): MissingGrant[] {
  return Object.keys(podSpecs).flatMap((qualified) => {
    const [resource = '', group = ''] = qualified.split('.')
    return view.list({ group, resource }, namespace).flatMap((object) => {
      const pod = opaqueOwnersOf(object).length > 0 ? podOf(qualified, object) : undefined
      const missing = pod ? missingGrants(view, namespace, pod) : []
      return missing.length > 0 && (tenants.controls(namespace) || tenants.mayWriteOwner(object, namespace))
        ? missing
        : []
    })
  })
}

function writeFor({ view, client }: MigratedCluster, tenants: Tenants, { metadata }: ApiObject): Write[] {
  const { name = '', labels, resourceVersion } = metadata
  const { enforce } = policyOf(labels, podSecurityConfiguration.in(view).defaults)
  // What an administrator's label refused before stays refused.
  const grants = grantsInUse(view, tenants, name).filter(
    ({ field, key }) => field === 'annotations' || (enforce.level === 'privileged' && labels?.[key] === undefined),
  )
  if (grants.length === 0) return []
  const added: Record<MissingGrant['field'], Record<string, string>> = { labels: {}, annotations: {} }
  for (const { field, key, value } of grants)
    added[field][key] = [...new Set([...(added[field][key]?.split(',') ?? []), ...value.split(',')])].join(',')
  return [() => client.resource(namespaces).patch(name, { metadata: { ...added, resourceVersion } }, { type: 'merge' })]
}

export const tenantGrants: ObjectMigration = {
  name: 'tenant-grants',
  async plan(cluster) {
    // It runs only once, so that a grant that an administrator removes does not return.
    if (cluster.isConfirmed || (await cluster.store.get(migratedKey)) !== undefined) return []
    const { view } = cluster
    const authorizer = new RbacAuthorizer({
      list: (resource) => view.list({ group: roles.group, resource }),
      changes: 0,
    })
    const tenants = new Tenants(authorizer, view)
    return view.list(namespaces).flatMap((namespace) => writeFor(cluster, tenants, namespace))
  },
}
