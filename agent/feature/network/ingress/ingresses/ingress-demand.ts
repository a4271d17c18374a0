import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { type Demand, patternCost } from '../model/budget.ts'
import { checkSize } from '../model/checks.ts'
import { stepsOf } from '../model/model.ts'
import { tlsEntries } from '../model/traefik-kinds.ts'
import { middlewareCost } from '../traefik/middlewares.ts'
import type { IngressAnnotations } from './annotations.ts'

/** What an Ingress would add to the configuration. Throws ValidationError if it is too large for any budget. */
export function ingressDemand(
  { metadata, spec }: Ingress,
  wishes: IngressAnnotations,
  patterns: readonly string[],
): Demand {
  const rules = spec?.rules ?? []
  const paths = rules.flatMap(({ http }) => http?.paths ?? [])
  const ways = paths.length + rules.filter(({ http }) => !http).length
  const tlsHosts = tlsEntries({ metadata, spec } as Ingress).reduce(
    (sum, { hosts }) => sum + (hosts?.length || rules.length),
    0,
  )
  const settings = JSON.stringify(wishes, (key, value) =>
    key === 'endpoints' || key === 'stickyEndpoints' ? undefined : value,
  )
  checkSize(Math.max(ways, tlsHosts), ways * settings.length)

  const { canary, treatment, rewrite, standby, aliases = [], redirectsWww } = wishes
  const settingsId = Bun.hash(settings)
  // The path's pattern is compiled again for each use of a group.
  const groups = settings.split('"of":"group"').length - 1
  // These put the path into the backend's rules.
  const isPerPath = Boolean(rewrite || groups || treatment.sticky || canary)
  const backends = new Map<string, string>()
  for (const { path, backend } of [...paths, { path: '', backend: spec?.defaultBackend }]) {
    if (!backend?.service) continue
    const key = `${metadata!.namespace}/${backend.service.name}`
    const { name, number } = backend.service.port ?? {}
    backends.set(`${key}:${name ?? number} ${settingsId} ${isPerPath ? path : ''}`, key)
  }
  const helpers = stepsOf(treatment).flatMap((step) => [
    step.forwardAuth?.to,
    step.errorPages?.to,
    ...(step.mirrors ?? []).map(({ upstream }) => upstream),
  ])
  for (const to of helpers) if (to && 'name' in to) backends.set(`${to.name} ${settingsId}`, to.name.split(':')[0]!)
  if (standby) for (const id of [...backends.keys()]) backends.set(`standby ${id}`, standby.name.split(':')[0]!)
  const pathCost = patterns.reduce((sum, path) => sum + patternCost(path), 0)
  const subjectCost = patternCost(wishes.clientCertificate?.check?.subjectPattern ?? '')
  const names = aliases.length + (redirectsWww ? rules.length : 0)
  const switches = canary?.switches ?? []
  const switchCost = switches.reduce((sum, { when }) => sum + (when.isPattern ? patternCost(when.value) : 1), 0)
  const origins = treatment.cors?.allowOrigins?.length ?? 0
  const routes = Math.max(1, ways)
  return {
    routes: routes + names,
    tlsHosts: tlsHosts && tlsHosts + names,
    backends,
    // Each switch of a canary repeats the path's test.
    conditions:
      pathCost * (Math.max(1, groups) + switches.length) +
      switchCost * routes +
      (origins + subjectCost + middlewareCost(treatment)) * backends.size,
    settingsBytes: routes * settings.length + paths.reduce((sum, { path = '' }) => sum + path.length, 0),
  }
}
