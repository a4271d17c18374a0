/** Decides for each router whether Skein can serve it exactly. Otherwise the router is closed. */
import { type Backend, backendOf } from './backends.ts'
import { type Entrance, entrancesOf, type Scheme, type Traefik } from './entry-points.ts'
import { type Container, flagIn, listIn, Obstacle, type Options } from './labels.ts'
import { type Step, stepsOf } from './middlewares.ts'
import { everything, type Match, readRule } from './rules.ts'

/** A router at one scheme. */
export interface Route {
  router: string
  container: Container
  scheme: Scheme
  matches: Match[]
  priority: number
  /** Why it is closed: `elsewhere` if Traefik may not have served it on port 80 or 443. */
  closed?: 'here' | 'elsewhere'
  steps: Step[]
  backend?: Backend
  certResolver?: string
  isUncertain?: boolean
}

export type Report = (container: Container, message: string) => void

export interface Surroundings {
  traefik: Traefik
  /** Throws Obstacle if the proxy cannot connect to the container. */
  assertReachable(key: string): void
  report: Report
}

const maxPriority = 10 ** 14
const knownOption = /^(?:rule|rulesyntax|entrypoints|middlewares|service|priority|tls|tls\.certresolver|tls\.options)$/
const harmlessOption = /^(?:tls\.domains|observability)\b/

export function routesOf(containers: Container[], surroundings: Surroundings): Route[] {
  const { traefik, report } = surroundings
  const enabled = containers.filter(
    ({ labels }) => (labels.enable ? flagIn(labels.enable) : traefik.exposesByDefault) !== false,
  )
  for (const container of containers) {
    const { routers, notes, enable, obstacle } = container.labels
    if (!enabled.includes(container)) {
      if (!enable && routers.size > 0) report(container, 'its routers are not served without traefik.enable=true')
      continue
    }
    for (const message of notes) report(container, message)
    if (routers.size === 0 && !container.isTraefik && (enable || obstacle))
      report(container, obstacle ?? 'the service has no HTTP router, so it gets no route; add one with a Host() rule')
  }
  return enabled.flatMap((container) =>
    [...container.labels.routers].flatMap(([name, options]) =>
      routerOf(name, options, container, enabled, surroundings),
    ),
  )
}

function routerOf(
  router: string,
  options: Options,
  container: Container,
  all: Container[],
  { traefik, assertReachable, report }: Surroundings,
): Route[] {
  const note = (message: string) => report(container, `the router ${router} ${message}`)
  const text = options.get('rule') ?? ''
  const rule = readRule(text)
  const written = Number(options.get('priority') ?? 0)
  const hasPriority = Number.isInteger(written) && Math.abs(written) < maxPriority
  const common = {
    router,
    container,
    matches: text ? rule.matches : [],
    priority: hasPriority ? written || text.length : maxPriority,
  }
  let entrances: Entrance[] | undefined
  try {
    if (traefik.obstacle) throw new Obstacle(traefik.obstacle)
    entrances = entrancesOf(options, traefik, note)
    if (entrances.length === 0) note('is not served, because its entry point redirects all requests')
    if (entrances.some(({ tls }) => !/^(?:default(?:@\w+)?)?$/.test(tls.get('options') ?? ''))) {
      // TLS options apply to a whole host.
      common.matches = common.matches.map(({ host }) => ({ ...everything, host }))
      common.priority = maxPriority
      throw new Obstacle(
        'its tls.options may require client certificates for its whole host; remove the option if they do not',
      )
    }
    const obstacle = container.labels.obstacle ?? rule.obstacle
    if (obstacle) throw new Obstacle(obstacle)
    if (!hasPriority) throw new Obstacle('its priority is not a whole number of up to 14 digits; correct it')
    if (!(flagIn(container.labels.enable) ?? (!container.labels.enable && traefik.exposesByDefault)))
      throw new Obstacle('it is not known whether Traefik exposed the service; add the label traefik.enable=true')
    if (all.some((other) => other !== container && other.labels.routers.has(router)))
      throw new Obstacle('another service has a router of the same name; rename one')
    for (const key of options.keys()) {
      if (harmlessOption.test(key)) note(`ignores its option ${key}`)
      else if (!knownOption.test(key))
        throw new Obstacle(`its option ${key} is not supported and may restrict access; correct or remove it`)
    }
    const backend = backendOf(options, container, all, note)
    const routes = entrances.map(({ scheme, middlewares, tls, isUncertain }): Route => {
      const steps = stepsOf([...middlewares, ...listIn(options.get('middlewares'))], all, note)
      for (const one of [backend, ...steps.map(({ authService }) => authService)])
        if (one) assertReachable(one.container)
      return { ...common, scheme, steps, backend, certResolver: tls.get('certresolver'), isUncertain }
    })
    for (const host of rule.omittedHosts) note(`is not served for ${host}, because an Ingress needs a DNS name`)
    if (rule.matches.some(({ host }) => !host) && backend)
      note("applies only to the hosts of this project's other routers; add Host() to its rule")
    const hasOtherEntry = listIn(options.get('entrypoints')?.toLowerCase()).some(
      (name) => !traefik.entryPoints.get(name)?.scheme,
    )
    // That entry point may have been port 443.
    if (hasOtherEntry && !routes.some(({ scheme }) => scheme === 'https'))
      routes.push({ ...common, scheme: 'https', steps: [], closed: 'elsewhere' })
    return routes
  } catch (error) {
    if (!(error instanceof Obstacle)) throw error
    note(`is closed, also for the requests that a wider router would take, because ${error.message}`)
    const schemes: Scheme[] = entrances?.every(({ scheme }) => scheme === 'http') ? ['http'] : ['http', 'https']
    return schemes.map((scheme) => ({ ...common, scheme, steps: [], closed: entrances ? 'here' : 'elsewhere' }))
  }
}
