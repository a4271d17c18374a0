import type { Authorizer } from '../../auth/authorizer.ts'
import { annotatedNames, canonicalHost, claimedHosts, claimingResources } from '../../object/host-claims.ts'
import type { KubernetesObject } from '../../object/object.ts'
import { forbidden, qualifiedResource } from '../../object/status.ts'
import type { AdmissionPlugin } from '../../resource/admission.ts'
import type { ClusterView } from '../../resource/definition.ts'
import { namespaces } from '../../schema/generated/resources.ts'
import type { Namespace, Service } from '../../schema/generated/types/core-v1.ts'
import { publishedPorts } from '../../schema/service/port-claims.ts'
import { allowedPortsAnnotation, grantsOf } from '../../schema/service/port-grants.ts'
import { Tenants } from '../tenant/tenants.ts'
import { missingPermission } from './object-permission.ts'

/** On a Namespace: names, `*.DOMAIN` for all names below a domain, or `*`. Without it, only tenants are limited. */
export const allowedHostsAnnotation = 'skein.local/allowed-hosts'

const namingResources = ['services', ...claimingResources]

const namesIn = (list = ''): string[] => (list.match(/[^\s,]+/g) ?? []).map(canonicalHost)

/** The names for which the object can get a route, a certificate, a DNS record or a tunnel. */
function hostsOf(object: KubernetesObject): string[] {
  const published = namesIn(object.metadata?.annotations?.['skein.local/publish']).filter(
    (word) => !/^(true|false|\d+(:.*)?)$/.test(word),
  )
  // A listener without a host name gives `*`, which gets none of these.
  const routed = claimedHosts(object).filter((host) => host !== '*')
  return [...routed, ...annotatedNames(object, 'hostname'), ...published]
}

export function hostsInUse(view: ClusterView, namespace: string): string[] {
  const objects = namingResources.flatMap((qualified) => {
    const [resource, ...group] = qualified.split('.')
    return view.list({ resource: resource!, group: group.join('.') }, namespace)
  })
  return [...new Set(objects.flatMap(hostsOf))].sort()
}

const covers = (grant: string, host: string): boolean =>
  grant === host || grant === '*' || (grant.startsWith('*.') && host.endsWith(grant.slice(1)))

/** The first host name or public port that the write adds without a grant, and the annotation that would grant it. */
function ungranted(
  owner: KubernetesObject,
  isGrantedHost: (host: string) => boolean,
  object: KubernetesObject,
  current?: KubernetesObject,
): string[] {
  const held = current ? hostsOf(current) : []
  const host = hostsOf(object).find((one) => !held.includes(one) && !isGrantedHost(one))
  if (host !== undefined) return [`use the host name ${host}`, allowedHostsAnnotation]
  if (object.kind !== 'Service') return []
  const [{ ports }, before] = [grantsOf(owner as Namespace), current ? publishedPorts(current as Service) : []]
  const isGranted = (port: number) =>
    ports.some(({ protocol = 'TCP', first, last }) => protocol === 'TCP' && first <= port && port <= last)
  const port = publishedPorts(object as Service).find((one) => !before.includes(one) && !isGranted(one))
  return port === undefined ? [] : [`publish the port ${port}`, allowedPortsAnnotation]
}

/**
 * Lets the users of a namespace with host name grants add only granted names and public ports. Without grants, its tenants get the
 * names that the namespace uses already. An object keeps what it has.
 */
export function hostGrants(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'HostGrants',
    validate(request) {
      const { definition, object, current, namespace, name, view } = request
      const resource = qualifiedResource(definition)
      if (!object || !namingResources.includes(resource)) return
      const owner = view.get(namespaces, '', namespace)?.object
      // A role in the namespace does not count, so no namespace is given here.
      if (!owner || !missingPermission(authorizer, request, 'patch', namespaces, namespace)) return
      const listed = owner.metadata.annotations?.[allowedHostsAnnotation]
      const tenants = new Tenants(authorizer, view)
      // A user with a cluster-wide role could take the name in another namespace.
      if (listed === undefined && tenants.mayWrite(request.context.user, resource, '')) return
      let grants: string[] | undefined
      const isGranted = (host: string): boolean => {
        grants ??= listed === undefined ? hostsInUse(view, namespace) : namesIn(listed)
        return grants.some((grant) => covers(grant, host))
      }
      const [action, annotation] = ungranted(owner, isGranted, { ...object, kind: definition.kind }, current)
      if (action === undefined || (listed === undefined && !tenants.sends(request, resource))) return
      const remedy = `ask a cluster administrator to add it to the namespace's annotation ${annotation}`
      throw forbidden(definition, name, `the namespace ${namespace} may not ${action}: ${remedy}`)
    },
  }
}
