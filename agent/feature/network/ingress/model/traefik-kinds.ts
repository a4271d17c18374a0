/** Traefik's custom resources. Their CRDs may be anybody's, so no field of a spec has a guaranteed type. */
import { claimedHosts } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { ingressclasses } from '../../../../../api/schema/generated/resources.ts'
import type { Ingress, IngressTLS } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { isOurIngress } from './classes.ts'
import type { Objects } from './plan-input.ts'

export interface TraefikObject extends KubernetesObject {
  spec?: Record<string, unknown>
}

export const traefikClassName = 'traefik'
/** `skein up` names this Middleware to close a route. No release can resolve it. */
export const closedByCompose = 'closed@compose'
/** The Service that `skein up` names in a route that is closed or only redirects. It has no endpoints on purpose. */
export const noBackend = 'no--backend'

const inBothGroups = (kind: string): ResourceRef<TraefikObject>[] =>
  ['traefik.io', 'traefik.containo.us'].map((group) => ({
    group,
    version: 'v1alpha1',
    kind,
    resource: `${kind.toLowerCase()}s`,
    namespaced: true,
  }))

export const ingressRouteKinds = inBothGroups('IngressRoute')
export const middlewareKinds = inBothGroups('Middleware')
export const tlsOptionKinds = inBothGroups('TLSOption')
/** These can be stored, so that manifests apply, but have no effect. */
export const ignoredKinds = [
  'IngressRouteTCP',
  'IngressRouteUDP',
  'MiddlewareTCP',
  'ServersTransport',
  'ServersTransportTCP',
  'TLSStore',
  'TraefikService',
].flatMap(inBothGroups)
export const traefikKinds = [...ingressRouteKinds, ...middlewareKinds, ...tlsOptionKinds, ...ignoredKinds]

const textOf = (value: unknown) => (typeof value === 'string' && value) || undefined
const tlsOf = (object: KubernetesObject) => (object as TraefikObject).spec?.tls as Record<string, unknown> | undefined

/** An object without a class has the class `traefik`. Unless that class selects Skein, it is left to a real Traefik. */
export function isOurTraefikObject({ metadata, spec }: TraefikObject, objects: Pick<Objects, 'list'>): boolean {
  const ingressClassName =
    textOf(spec?.ingressClassName) || metadata?.annotations?.['kubernetes.io/ingress.class'] || traefikClassName
  return isOurIngress({ spec: { ingressClassName } }, objects.list(ingressclasses))
}

export const ourIngressRoutes = (objects: Pick<Objects, 'list'>): TraefikObject[] =>
  ingressRouteKinds.flatMap((kind) => objects.list(kind)).filter((route) => isOurTraefikObject(route, objects))

export const certResolverOf = (object: KubernetesObject): string | undefined =>
  textOf(
    tlsOf(object)?.certResolver ??
      object.metadata?.annotations?.['traefik.ingress.kubernetes.io/router.tls.certresolver'],
  )

/** The certificates of an Ingress or IngressRoute. Skein issues one for an entry without a Secret. */
export function tlsEntries(object: KubernetesObject): IngressTLS[] {
  const issued = certResolverOf(object) ? [{ hosts: claimedHosts(object) }] : []
  if (object.kind !== 'IngressRoute') {
    const { tls = [] } = (object as Ingress).spec ?? {}
    return tls.length > 0 ? tls : issued
  }
  const secretName = textOf(tlsOf(object)?.secretName)
  return secretName ? [{ secretName, hosts: claimedHosts(object) }] : issued
}
