/**
 * The places that a namespace can name by host name: in an ExternalName Service, or in the URL of an authentication
 * service or a mirror. The proxy connects from the host's network, where no NetworkPolicy applies to it, so anything
 * outside the namespace needs an administrator's permission.
 */
import { quoted, ValidationError } from './checks.ts'
import { destinationsAnnotation } from './setting-names.ts'

export interface Origin {
  isTls: boolean
  host: string
  port: number
  /** The host and port as they were written. */
  authority: string
}

/** Splits a URL into its origin and the rest. The error leaves out the URL, which may contain a password. */
export function splitUrl(url: string): Origin & { rest: string } {
  const [start, scheme, authority, host, port] = /^(https?):\/\/(([a-z0-9.-]{1,253})(?::(\d{1,5}))?)/i.exec(url) ?? []
  const isTls = scheme?.toLowerCase() === 'https'
  const number = Number(port ?? (isTls ? 443 : 80))
  if (!start || !'/?$'.includes(url.charAt(start.length)) || number < 1 || number > 65_535 || /\s/.test(url))
    throw new ValidationError('expected a URL such as http://NAME.NAMESPACE.svc:8080/path, with a fixed host name')
  return {
    isTls,
    host: host!.toLowerCase().replace(/\.$/, ''),
    port: number,
    authority: authority!,
    rest: url.slice(start.length),
  }
}

/** `namespace/name` if the host is a Service's DNS name. */
export function serviceKeyOf(
  host: string,
  clusterDomain: string,
  isNamespace: (name: string) => boolean,
): string | undefined {
  const [name, namespace = '', ...rest] = host.split('.')
  const isService =
    rest.length === 0 ? isNamespace(namespace) : ['svc', `svc.${clusterDomain}`].includes(rest.join('.'))
  return isService ? `${namespace}/${name}` : undefined
}

/** @param destination a Service's key, a host name or an IP address */
export function checkGranted(destination: string, namespace: string, grants: readonly string[]): void {
  const covers = (grant: string) =>
    destination.includes('/')
      ? grant === `${destination.split('/')[0]}/*`
      : grant === '*' || (grant.startsWith('*.') && destination.endsWith(grant.slice(1)))
  if (destination.startsWith(`${namespace}/`) || grants.some((grant) => grant === destination || covers(grant))) return
  throw new ValidationError(
    `${quoted(destination)} is outside the namespace: an administrator can allow it by adding it to the annotation ${destinationsAnnotation} of the Namespace ${namespace}`,
    'BackendNotFound',
  )
}
