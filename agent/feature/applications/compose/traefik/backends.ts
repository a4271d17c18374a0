/** Finds the container and the port to which a router sends its requests. */
import { type Container, localName, Obstacle, type Options } from './labels.ts'

export interface Backend {
  /** The service's key in the Compose file. */
  container: string
  /** Absent for the lowest port that the container exposes. */
  port?: number
  scheme: string
  /** Traefik's annotations for a Service, without their prefix. */
  annotations: Record<string, string>
}

const annotated = /^(?:passhostheader|sticky\.cookie(?:\.(?:name|secure|httponly|samesite|maxage|path|domain))?)$/
const harmless =
  /^(?:healthcheck|passivehealthcheck|responseforwarding|serverstransport|strategy|sticky|server\.weight)(?:\.|$)/

/** Undefined for a router that only redirects. Throws Obstacle. */
export function backendOf(
  router: Options,
  own: Container,
  all: Container[],
  note: (message: string) => void,
): Backend | undefined {
  const reference = router.get('service') || undefined
  if (reference === 'noop@internal') return undefined
  if (!reference && own.labels.services.size > 1)
    throw new Obstacle("the labels define several services; name one in the router's option service")
  const name = reference ? localName(reference) : [...own.labels.services.keys()][0]
  const owners = reference ? all.filter(({ labels }) => labels.services.has(name ?? '')) : [own]
  if (owners.length !== 1)
    throw new Obstacle(
      reference?.endsWith('@internal')
        ? `${reference} is a part of Traefik; remove the router, and see skein ingress list instead`
        : `exactly one service of this project must define ${reference}, with the label traefik.http.services.NAME.loadbalancer.server.port`,
    )
  const { key, labels, isTraefik } = owners[0]!
  if (isTraefik) return undefined
  const backend: Backend = { container: key, scheme: 'http', annotations: {} }
  for (const [path, value] of labels.services.get(name ?? '') ?? []) {
    const option = path.replace(/^loadbalancer\./, '')
    if (option === 'server.port') backend.port = portIn(value)
    else if (option === 'server.scheme' && /^(?:https?|h2c)$/.test(value)) backend.scheme = value
    else if (annotated.test(option))
      Object.assign(backend.annotations, option.startsWith('sticky') && { 'sticky.cookie': 'true' }, {
        [option]: value,
      })
    else if (harmless.test(option)) note(`ignores the option ${path} of its service`)
    else throw new Obstacle(`the option ${path} of its service is not supported; correct or remove it`)
  }
  return backend
}

export function portIn(text: string): number {
  if (/^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65535) return Number(text)
  throw new Obstacle('the port of its service is not a number from 1 to 65535; correct it')
}
