import { keyOf } from '../../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { configmaps, ingressclasses, ingresses } from '../../../../../api/schema/generated/resources.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { SetAside, weightOf } from '../../../../framework/object-work/budget.ts'
import { quarantine } from '../../../../framework/object-work/quarantine.ts'
import { type PlannedGateway, planGateways } from '../gateway/listeners.ts'
import { attachRoute, type PlannedRoute, refusedRoute } from '../gateway/routes.ts'
import { addGateways } from '../gateway/sites.ts'
import { IngressPlanner, ingressPorts } from '../ingresses/planner.ts'
import { attempt, ValidationError } from '../model/checks.ts'
import { isOurIngress } from '../model/classes.ts'
import { type Route, routeKinds } from '../model/gateway-kinds.ts'
import { byAge } from '../model/hosts.ts'
import { type Certificate, challengesName, type Ports, type Problem, siteOf } from '../model/model.ts'
import type { Objects, PlanInput } from '../model/plan-input.ts'
import type { ProxySettings } from '../model/proxy-settings.ts'
import { defaultCertificateName } from '../model/setting-names.ts'
import { Sources } from '../model/sources.ts'
import { ourIngressRoutes, type TraefikObject } from '../model/traefik-kinds.ts'
import type { Upstreams } from '../model/upstreams.ts'
import { clusterSettings } from '../nginx/config-map.ts'
import { type PlannedIngressRoute, planIngressRoute, refusedIngressRoute } from '../traefik/ingress-route.ts'
import { excludeOwnedHosts } from './wildcard-gaps.ts'

/** The desired state of the proxy, and the problems to report on its objects. */
export interface Plan {
  ports: Ports
  challenges: [token: string, answer: string][]
  /** The certificate for hosts that have none. */
  defaultCertificate?: Certificate
  passwords: Sources['passwords']
  patterns: ReadonlyMap<string, string>
  certificates: ReadonlyMap<string, Certificate>
  used: ReadonlySet<string>
  upstreamsNow: Upstreams['now']
  settings: ProxySettings
  /** The ids of the CAs. */
  authorities: ReadonlySet<string>
  /** The outside host names that have to be looked up. */
  names: ReadonlySet<string>
  ingresses: Ingress[]
  ingressRoutes: TraefikObject[]
  gateways: PlannedGateway[]
  routes: PlannedRoute[]
  problems: Problem[]
}

/** Charges for reading the object, and then plans it. Returns the reason if the object is set aside instead. */
function guarded(object: KubernetesObject, sources: Sources, plan: () => void): ValidationError | undefined {
  const result = quarantine.run(object, () =>
    attempt((): undefined => {
      sources.budget.chargeReading(object, weightOf((object as TraefikObject).spec))
      plan()
    }),
  )
  return result instanceof SetAside ? new ValidationError(result.message, result.reason) : result
}

/** Pure, except that it skips quarantined objects. A problem in one object affects only that object. */
export function createPlan(objects: Objects, facts: PlanInput): Plan {
  const sources = new Sources(objects, facts)
  const { owners } = sources
  const settings = clusterSettings(sources)
  const classes = objects.list(ingressclasses)
  const ours = objects
    .list(ingresses)
    .filter((ingress) => isOurIngress(ingress, classes))
    .sort(byAge)
  const planner = new IngressPlanner(sources, settings, ours)
  const gateways = planGateways(sources)
  const byKey = new Map(gateways.map((planned) => [keyOf(planned.gateway), planned]))
  const routes: PlannedRoute[] = []
  const ingressRoutes = ourIngressRoutes(objects)
  const routers: PlannedIngressRoute[] = []
  // All kinds draw on one budget, the oldest object first.
  for (const object of [...ours, ...ingressRoutes, ...routeKinds.flatMap((kind) => objects.list(kind))].sort(byAge)) {
    const refusal = guarded(object, sources, () => {
      if (object.kind === 'Ingress') planner.admit(object as Ingress)
      else if (object.kind === 'IngressRoute') routers.push(planIngressRoute(object as TraefikObject, sources))
      else routes.push(...attachRoute(object as Route, byKey, sources))
    })
    if (!refusal) continue
    if (object.kind === 'Ingress') planner.refuse(object as Ingress)
    else if (object.kind === 'IngressRoute')
      routers.push(refusedIngressRoute(object as TraefikObject, refusal, sources))
    else routes.push(...refusedRoute(object as Route, byKey, refusal))
    sources.tell(object, refusal)
  }
  const ports: Ports = new Map()
  addGateways(ports, gateways, sources, owners)
  planner.addTo(ports, routers)
  excludeOwnedHosts(ports, owners, sources)
  const challenges = Object.entries(objects.get(configmaps, `kube-system/${challengesName}`)?.data ?? {}).filter(
    (pair) => pair.every((text) => text.length <= 512 && /^[\w.-]+$/.test(text)),
  )
  if (challenges.length > 0 && ports.size + gateways.length > 0) siteOf(ports, ingressPorts.plain, false)
  const given = attempt(() => sources.certificate(`kube-system/${defaultCertificateName}`))
  const defaultCertificate = given instanceof ValidationError ? undefined : given
  const { passwords, patterns, certificates, used, problems } = sources
  for (const key of sources.budget.tooLarge) used.add(`services ${key}`)
  const upstreamsNow = (key: string) => sources.upstreams.now(key)
  used.add(`configmaps kube-system/${challengesName}`)
  return {
    settings: settings.proxy,
    authorities: new Set(sources.authorities.values().flatMap((ids) => [...ids])),
    names: new Set(sources.upstreams.names.values().flatMap((names) => [...names])),
    upstreamsNow,
    ports,
    challenges,
    defaultCertificate,
    passwords,
    patterns,
    certificates,
    used,
    ingresses: ours,
    ingressRoutes,
    gateways,
    routes,
    problems,
  }
}
