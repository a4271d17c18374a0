/** Upstream: ValidateIngressCreate, ValidateIngressUpdate of pkg/apis/networking/validation. */
import type { TypedLocalObjectReference } from '../../generated/types/core-v1.ts'
import type * as networking from '../../generated/types/networking-v1.ts'
import { familyOf, validateLoadBalancerIngress } from '../rule/address.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain, pathSegment, portName, portNumber, wildcardSubdomain } from '../rule/format.ts'
import { validateReference } from '../rule/metadata.ts'

const pathTypes = ['Exact', 'ImplementationSpecific', 'Prefix']
/** Which path is meant would depend on who reads it. */
const ambiguousParts = ['//', '/./', '/../', '%2f', '%2F']
const ambiguousEnds = ['/..', '/.']

export function validateIngress({ spec = {} }: networking.Ingress, errors: FieldErrors): void {
  const { rules = [], defaultBackend, tls = [], ingressClassName } = spec
  if (rules.length === 0 && !defaultBackend) {
    errors.invalid('spec', null, 'either `defaultBackend` or `rules` must be specified')
  }
  if (defaultBackend) validateBackend(defaultBackend, 'spec.defaultBackend', errors)
  for (const [i, rule] of rules.entries()) validateRule(rule, `spec.rules[${i}]`, errors)
  for (const [i, { hosts = [], secretName }] of tls.entries()) {
    for (const [j, host] of hosts.entries()) errors.invalidAll(`spec.tls[${i}].hosts[${j}]`, host, hostName(host))
    if (secretName) errors.invalidAll(`spec.tls[${i}].secretName`, secretName, dnsSubdomain(secretName))
  }
  if (ingressClassName !== undefined) {
    errors.invalidAll('spec.ingressClassName', ingressClassName, dnsSubdomain(ingressClassName))
  }
}

const classAnnotation = 'kubernetes.io/ingress.class'

/** The class once stood in an annotation. */
export function validateNewIngress({ metadata, spec }: networking.Ingress, errors: FieldErrors): void {
  const annotated = metadata?.annotations?.[classAnnotation]
  if (annotated === undefined || spec?.ingressClassName === undefined || annotated === spec.ingressClassName) return
  errors.invalid(`annotations.${classAnnotation}`, annotated, 'must match `ingressClassName` when both are specified')
}

const hostName = (host: string) => (host.includes('*') ? wildcardSubdomain(host) : dnsSubdomain(host))

function validateRule({ host, http }: networking.IngressRule, at: string, errors: FieldErrors): void {
  if (host) {
    if (familyOf(host)) errors.invalid(`${at}.host`, host, 'must be a DNS name, not an IP address')
    errors.invalidAll(`${at}.host`, host, hostName(host))
  }
  if (!http) return
  const paths = http.paths ?? []
  if (paths.length === 0) errors.required(`${at}.http.paths`)
  for (const [i, path] of paths.entries()) validatePath(path, `${at}.http.paths[${i}]`, errors)
}

function validatePath(
  { path = '', pathType, backend }: networking.HTTPIngressPath,
  at: string,
  errors: FieldErrors,
): void {
  if (pathType === undefined) {
    errors.required(`${at}.pathType`, 'pathType must be specified')
    return
  }
  const isExplained = pathType === 'ImplementationSpecific'
  if (!pathTypes.includes(pathType)) errors.notSupported(`${at}.pathType`, pathType, pathTypes)
  else if (!path.startsWith('/') && !(isExplained && path === '')) {
    errors.invalid(`${at}.path`, path, 'must be an absolute path')
  }
  if (pathType === 'Exact' || pathType === 'Prefix') {
    for (const part of ambiguousParts) {
      if (path.includes(part)) errors.invalid(`${at}.path`, path, `must not contain '${part}'`)
    }
    for (const end of ambiguousEnds) {
      if (path.endsWith(end)) errors.invalid(`${at}.path`, path, `cannot end with '${end}'`)
    }
  }
  validateBackend(backend ?? {}, `${at}.backend`, errors)
}

function validateBackend({ resource, service }: networking.IngressBackend, at: string, errors: FieldErrors): void {
  if (resource && service) errors.invalid(at, '', 'cannot set both resource and service backends')
  else if (resource) validateResource(resource, `${at}.resource`, errors)
  else if (service) {
    validateReference(service.name, `${at}.service.name`, errors, dnsLabel)
    const { name, number } = service.port ?? {}
    if (name && number) errors.invalid(at, '', 'cannot set both port name & port number')
    else if (name) errors.invalidAll(`${at}.service.port.name`, name, portName(name))
    else if (number) errors.invalidAll(`${at}.service.port.number`, number, portNumber(number))
    else errors.required(at, 'port name or number is required')
  } else errors.invalid(at, '', 'resource or service backend is required')
}

/** Another object whose kind only the ingress controller knows. */
export function validateResource(
  { apiGroup, kind, name }: Partial<TypedLocalObjectReference>,
  at: string,
  errors: FieldErrors,
): void {
  if (apiGroup !== undefined) errors.invalidAll(`${at}.apiGroup`, apiGroup, dnsSubdomain(apiGroup))
  validateReference(kind, `${at}.kind`, errors, pathSegment)
  validateReference(name, `${at}.name`, errors, pathSegment)
}

/** What a controller says of where an ingress is reached. */
export function validateIngressStatus({ status }: networking.Ingress, errors: FieldErrors): void {
  for (const [i, { ip, hostname }] of (status?.loadBalancer?.ingress ?? []).entries()) {
    validateLoadBalancerIngress(ip, hostname, `status.loadBalancer.ingress[${i}]`, errors)
  }
}
