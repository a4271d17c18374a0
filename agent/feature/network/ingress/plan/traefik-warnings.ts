/** What `kubectl apply` prints for Traefik's kinds, and for its annotations on a Service. */
import type { Finding, StoredObjects } from '../../../../../api/object/object-check.ts'
import { ingressclasses } from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { closedMessage, serviceAccessRule } from '../../../../../api/schema/warning/ingress-access.ts'
import { warningAbout } from '../../../../framework/settings-checks.ts'
import { attempt, MissingObject, ValidationError } from '../model/checks.ts'
import { anyHost } from '../model/hosts.ts'
import type { Objects } from '../model/plan-input.ts'
import { serviceOptions } from '../model/service-annotations.ts'
import type { Sources } from '../model/sources.ts'
import { isOurTraefikObject, type TraefikObject } from '../model/traefik-kinds.ts'
import { activeAccessKeys, clusterSettings } from '../nginx/config-map.ts'
import { tlsOptionCatalogue } from '../traefik/catalogue.ts'
import { ignoredFields } from '../traefik/fields.ts'
import { planIngressRoute } from '../traefik/ingress-route.ts'
import { readMiddleware, tellIgnored } from '../traefik/middlewares.ts'
import { admissionSources } from './apply-warnings.ts'

const hasRealTraefik = (objects: Objects) =>
  objects.list(ingressclasses).some(({ spec }) => spec?.controller === 'traefik.io/ingress-controller')

export function serviceFindings(service: Service, stored: StoredObjects): Finding[] {
  if (hasRealTraefik(admissionSources(stored, '').objects)) return []
  const rule = serviceAccessRule(service.metadata?.annotations)
  const messages = rule ? [closedMessage(rule)] : serviceOptions(service).remarks.map(({ message }) => message)
  return messages.map((message) => warningAbout('metadata.annotations', message))
}

function inspect(object: TraefikObject, sources: Sources): void {
  const tell = (message: string) => sources.tell(object, new ValidationError(message))
  if (object.kind === 'IngressRoute') {
    if (planIngressRoute(object, sources).rules.some(({ host }) => host === anyHost))
      tell('a rule without Host() does not apply to the hosts of other namespaces')
    for (const key of activeAccessKeys(sources.objects))
      tell(`the proxy setting ${key} protects only Ingresses: use a Middleware here`)
  } else if (object.kind === 'Middleware') readMiddleware({ middleware: object, sources })
  else if (object.kind === 'TLSOption') {
    if (object.metadata?.name === 'default' && object.metadata.namespace !== 'kube-system')
      tell('outside kube-system, the TLSOption "default" applies only to its own namespace')
    tellIgnored(object, ignoredFields(object.spec, tlsOptionCatalogue), sources)
  } else tell(`Skein's ingress proxy ignores the kind ${object.kind}`)
}

export function traefikFindings(object: TraefikObject, stored: StoredObjects, clusterDomain: string): Finding[] {
  const sources = admissionSources(stored, clusterDomain)
  if (!isOurTraefikObject(object, sources.objects)) {
    if (object.kind !== 'IngressRoute' || hasRealTraefik(sources.objects)) return []
    return [
      warningAbout(
        'spec',
        'Skein serves this only if its IngressClass, by default "traefik", has the controller skein.local/proxy',
      ),
    ]
  }
  clusterSettings(sources)
  const refusal = attempt(() => inspect(object, sources))
  const findings = sources.problems
    .filter((one) => one.object === object && !one.isMissing)
    .map(({ message }) => warningAbout('spec', message))
  if (refusal instanceof ValidationError && !(refusal instanceof MissingObject))
    findings.unshift(warningAbout('spec', `the routes that use it respond with 503, because ${refusal.message}`))
  return findings
}
