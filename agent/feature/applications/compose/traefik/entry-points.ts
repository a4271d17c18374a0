/** What is known of the Traefik that served the labels, and the schemes at which it served a router. */
import type { ContainerPort } from '../../../../../api/schema/generated/types/core-v1.ts'
import { flagIn, listIn, Obstacle, type Options } from './labels.ts'

export type Scheme = 'http' | 'https'

export interface EntryPoint {
  /** Absent if Skein has no equivalent. */
  scheme?: Scheme
  /** Its options without the prefix, such as `http.middlewares`. */
  options: Options
}

export interface Traefik {
  entryPoints: Map<string, EntryPoint>
  /** For a router that names none. */
  defaults: string[]
  /** Undefined if Traefik is not in the project. */
  exposesByDefault?: boolean
  readsDeployLabels: boolean
  /** Why no router can be served. */
  obstacle?: string
}

const usual = (scheme: Scheme): EntryPoint => ({ scheme, options: new Map() })

/** A Traefik of another project is assumed to have the entry points of its documentation. */
export const unknownTraefik: Traefik = {
  entryPoints: new Map([
    ['web', usual('http')],
    ['http', usual('http')],
    ['websecure', usual('https')],
    ['https', usual('https')],
  ]),
  defaults: ['web', 'websecure'],
  readsDeployLabels: true,
}

const knownOptions =
  'address asdefault reuseport http.middlewares redirect.entrypoint tls tls.certificates compress'.split(' ')
const knownGroups = 'http2 http3 transport forwardedheaders proxyprotocol observability'.split(' ')
const knownHttpGroups = 'tls redirections sanitizepath maxheaderbytes'.split(' ')

/** Any other option of an entry point may restrict access. */
function isKnownOption(key: string): boolean {
  const [group = '', inner = ''] = key.split('.')
  const isOfHttp = group === 'http' && (knownHttpGroups.includes(inner) || /^encode\w+$/.test(inner))
  return isOfHttp || knownOptions.includes(key) || knownGroups.includes(group)
}

export const below = (options: Options, prefix: string): Options =>
  new Map([...options].flatMap(([key, value]) => (key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [])))

/** `ports` are those that the service publishes, or undefined if it has the host's network. */
export function traefikOf(options: Options, ports: ContainerPort[] | undefined): Traefik {
  const listed = below(options, 'entrypoints.')
  if (listed.size === 0) listed.set('http.address', ':80')
  const entryPoints = new Map<string, EntryPoint>()
  for (const name of new Set([...listed.keys()].map((key) => key.split('.')[0]!))) {
    const own = below(listed, `${name}.`)
    const port = Number(/^(?:0\.0\.0\.0|\[::\])?:(\d+)(?:\/tcp)?$/.exec(own.get('address') ?? '')?.[1])
    const published = ports
      ?.filter(({ containerPort, hostIP, protocol }) => containerPort === port && !hostIP && protocol === 'TCP')
      .map(({ hostPort }) => hostPort) ?? [port]
    const scheme = published.includes(443) ? 'https' : published.includes(80) ? 'http' : undefined
    entryPoints.set(name, {
      scheme: [...own.keys()].every(isKnownOption) ? scheme : undefined,
      options: own,
    })
  }
  const names = [...entryPoints.keys()]
  const marked = names.filter((name) => flagIn(listed.get(`${name}.asdefault`)))
  const provider = (option: string) =>
    ['providers.docker', 'providers.swarm', 'docker'].map((name) => options.get(`${name}.${option}`)).find(Boolean)
  const unknown =
    provider('constraints') || options.has('constraints') ? 'constraints' : options.has('entrypoints') && 'entryPoints'
  return {
    entryPoints,
    defaults: marked.length > 0 ? marked : listIn(options.get('defaultentrypoints')?.toLowerCase() ?? names.join()),
    exposesByDefault: flagIn(provider('exposedbydefault') ?? 'true') ?? false,
    readsDeployLabels:
      flagIn(provider('swarmmode')) || [...options.keys()].some((key) => key.startsWith('providers.swarm')),
    obstacle: unknown
      ? `Skein cannot evaluate Traefik's option ${unknown}; check that all labelled services are meant to be public, and remove it`
      : undefined,
  }
}

export interface Entrance {
  scheme: Scheme
  /** Those of the entry point, which run before the router's own. */
  middlewares: string[]
  /** The options below `tls.` of the router, or else of the entry point. */
  tls: Options
  /** Traefik served the router over HTTPS only if its entry point had TLS, which is not known. */
  isUncertain: boolean
}

const hasTls = (options: Options): boolean =>
  [...options].some(([key, value]) => key.startsWith('tls.') || (key === 'tls' && flagIn(value) !== false))

/** Empty if all of the router's entry points only redirect. Throws Obstacle if Skein has none of them. */
export function entrancesOf(router: Options, traefik: Traefik, note: (message: string) => void): Entrance[] {
  const named = listIn(router.get('entrypoints')?.toLowerCase())
  const names = named.length > 0 ? named : traefik.defaults
  const usable = names.flatMap((name) => {
    const entry = traefik.entryPoints.get(name)
    const isTls = entry && (hasTls(router) || hasTls(below(entry.options, 'http.')))
    return entry?.scheme && !(isTls && entry.scheme === 'http') ? { name, ...entry, scheme: entry.scheme, isTls } : []
  })
  if (usable.length === 0)
    throw new Obstacle(
      `its entry point ${names.join(', ')} is not plain HTTP on port 80 or HTTPS on port 443 of all addresses, or has an option that may restrict access; to make the router public, name an entry point that is, such as websecure`,
    )
  for (const name of named) if (!traefik.entryPoints.get(name)?.scheme) note(`is not served at its entry point ${name}`)
  const serving = usable.filter(({ options }) => ![...options.keys()].some((key) => key.includes('redirect')))
  return [...new Map(serving.map((one) => [one.scheme, one])).values()].map(({ scheme, options, isTls }) => ({
    scheme,
    middlewares: listIn(options.get('http.middlewares')),
    tls: new Map([...below(options, 'http.tls.'), ...below(router, 'tls.')]),
    isUncertain: scheme === 'https' && !isTls && usable.some((other) => other.scheme === 'http'),
  }))
}
