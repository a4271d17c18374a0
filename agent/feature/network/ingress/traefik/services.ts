/** The services of an IngressRoute's route. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { Fields } from '../../../../framework/fields/fields.ts'
import { oneOf, sameSite } from '../model/annotation-reader.ts'
import { checkedName, checkedPath, quoted, ValidationError } from '../model/checks.ts'
import { digestOf, type RequestPolicy, type StickyCookie, type Target, type Upstream } from '../model/model.ts'
import { cookieDomain } from '../model/service-annotations.ts'
import type { Sources } from '../model/sources.ts'

/** Puts the DNS name of the Service, or its ExternalName, into the Host header if the upstream asks for that. */
export function withHostHeader(target: Target): Target {
  const { to, treatment } = target
  if (typeof to === 'number' || !to.hidesHost) return target
  const [namespace, name = '', port] = to.name.split(/[/:]/)
  const serverName = name.endsWith('.') ? name.slice(0, -1) : `${name}.${namespace}.svc`
  const requestHeaders = [
    ...(treatment.requestHeaders ?? []),
    { set: [{ name: 'Host', value: `${serverName}:${port}` }] },
  ]
  return { ...target, to: { ...to, tls: { serverName, ...to.tls } }, treatment: { ...treatment, requestHeaders } }
}

/** Over TLS, Traefik offers HTTP/2 too. A port whose `appProtocol` is `https` keeps HTTP/1.1. */
export function traefikProtocol(
  { protocol, suggestsTls }: Upstream,
  scheme?: 'http' | 'https' | 'h2c',
): Upstream['protocol'] {
  if (scheme && scheme !== 'https') return scheme
  return suggestsTls || (scheme && protocol !== 'https') ? 'negotiated' : protocol
}

function stickyCookie(cookie: Fields, service: string): StickyCookie {
  const read = <T>(name: string, parse: (text: string) => T) =>
    cookie.text(name) ? parse(cookie.required(name)) : undefined
  return {
    name: read('name', checkedName) ?? `_${digestOf(service).slice(0, 5)}`,
    isSecure: cookie.flag('secure') ?? false,
    allowsScripts: !cookie.flag('httpOnly'),
    maxAgeSeconds: cookie.number('maxAge', -(2 ** 31)),
    sameSite: read('sameSite', sameSite),
    path: read('path', checkedPath),
    domain: read('domain', cookieDomain),
  }
}

function upstreamOf(service: Fields, object: KubernetesObject, sources: Sources): Upstream | number {
  const name = service.required('name')
  if (name === 'noop@internal') return 418
  if ((service.text('kind') ?? 'Service') !== 'Service' || name.includes('@'))
    throw new ValidationError(
      `the TraefikService ${quoted(name)} is not supported and responds with 503: name Services, with weights if needed`,
      'InvalidKind',
    )
  const own = object.metadata!.namespace!
  const key = `${checkedName(service.text('namespace') ?? own)}/${checkedName(name)}`
  sources.upstreams.checkGranted(own, key)
  const port = typeof service.values.port === 'number' ? service.number('port', 1, 65_535) : service.required('port')
  const scheme = service.text('scheme') && oneOf('http', 'https', 'h2c')(service.required('scheme'))
  const sticky = service.child('sticky').has('cookie')
    ? stickyCookie(service.child('sticky').child('cookie'), name)
    : undefined
  const upstream = sources.upstream(object, key, port)
  const protocol = traefikProtocol(upstream, scheme || undefined)
  return { ...upstream, protocol, sticky, hidesHost: service.flag('passHostHeader') === false }
}

export function targetsOf(
  route: Fields,
  treatment: RequestPolicy,
  object: KubernetesObject,
  sources: Sources,
): Target[] {
  const services = route.children('services')
  const targets = services.flatMap((service) => {
    const weight = services.length === 1 ? 1 : (service.number('weight') ?? 1)
    if (weight === 0) return []
    return withHostHeader({
      weight,
      treatment,
      to: sources.orTell(object, () => upstreamOf(service, object, sources)) ?? 503,
    })
  })
  return targets.length > 0 ? targets : [{ weight: 1, to: 503, treatment }]
}
