import { ingressclasses, secrets, services } from '../../../../../../api/schema/generated/resources.ts'
import type { Ingress, IngressServiceBackend } from '../../../../../../api/schema/generated/types/networking-v1.ts'
import { diagnoseBackend, portOf } from '../../../../operations/alerts/index.ts'
import type { Facts, Finding } from './facts.ts'
import { findingsOf, hidden, ifMissing, lastEvent, limited, missing, unhealthy } from './finding.ts'
import { explainService } from './service.ts'

const maxBackends = 20

export function explainIngress(facts: Facts, ingress: Ingress): Finding {
  const { defaultBackend, rules = [], tls = [], ingressClassName } = ingress.spec ?? {}
  const named = [defaultBackend, ...rules.flatMap(({ http }) => http?.paths.map(({ backend }) => backend))]
  const backends = [
    ...new Map(named.flatMap((one) => one?.service ?? []).map((one) => [JSON.stringify(one), one])).values(),
  ]
  const causes = limited(
    unhealthy(backends.slice(0, maxBackends).map((one) => explainBackend(facts, ingress, one))),
    'backends',
  )
  // The built-in proxy also serves some classes that have no IngressClass.
  if (!ingress.status?.loadBalancer?.ingress?.length)
    causes.push({
      text: 'No ingress controller has given it an address',
      causes: ingressClassName ? ifMissing(facts, ingressclasses, ingressClassName) : [],
    })
  const certificates = tls.flatMap(({ secretName }) => (secretName ? ifMissing(facts, secrets, secretName) : []))
  causes.push(...limited(certificates, 'Secrets'))
  const notes = lastEvent(facts, [ingress])
  if (backends.length > maxBackends)
    notes.push({ text: `Only ${maxBackends} of its ${backends.length} backends were checked` })
  const state = causes.length > 0 ? 'may not serve all its routes' : 'has an address and ready backends'
  return { text: `Ingress ${ingress.metadata!.name} ${state}`, isHealthy: causes.length === 0, causes, notes }
}

function explainBackend(facts: Facts, ingress: Ingress, backend: IngressServiceBackend): Finding {
  const { name } = backend
  const service = facts.get(services, name)
  if (!service) return missing(services, name)
  if (service === 'hidden') return hidden(`Service ${name}`)
  const fault = diagnoseBackend(facts, ingress, backend)
  const hasPort = portOf(service, backend) || service.spec!.externalName
  return hasPort ? explainService(facts, service, { fault }) : findingsOf(fault)[0]!
}
