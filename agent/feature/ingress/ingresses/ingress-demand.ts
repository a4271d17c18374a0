import type { Ingress } from '../../../../api/schema/generated/types/networking-v1.ts'
import { type Demand, patternCost } from '../model/budget.ts'
import { checkSize } from '../model/checks.ts'
import type { IngressAnnotations } from './annotations.ts'

/** Whether a path is a regular expression, where the annotations allow those. */
export const isPattern = (path: string, pathType: string | undefined): boolean =>
  pathType !== 'Exact' && /[$(*+?[\\^{|]/.test(path)

/** What an Ingress would add to the configuration. Throws ValidationError if it is too large for any budget. */
export function ingressDemand({ metadata, spec }: Ingress, wishes: IngressAnnotations): Demand {
  const rules = spec?.rules ?? []
  const paths = rules.flatMap(({ http }) => http?.paths ?? [])
  const ways = paths.length + rules.filter(({ http }) => !http).length
  const tlsHosts = (spec?.tls ?? []).reduce((sum, { hosts }) => sum + (hosts?.length || rules.length), 0)
  const settings = JSON.stringify(wishes)
  checkSize(Math.max(ways, tlsHosts), ways * settings.length)

  const { canary, treatment, usesPatterns, rewriteTo } = wishes
  const settingsId = Bun.hash(settings)
  // These put the path into the backend's rules.
  const isPerPath = Boolean(rewriteTo || treatment.sticky || canary)
  const backends = new Map<string, string>()
  for (const { path, backend } of [...paths, { path: '', backend: spec?.defaultBackend }]) {
    if (!backend?.service) continue
    const key = `${metadata!.namespace}/${backend.service.name}`
    const { name, number } = backend.service.port ?? {}
    backends.set(`${key}:${name ?? number} ${settingsId} ${isPerPath ? path : ''}`, key)
  }
  const patterns = usesPatterns ? paths.filter(({ path = '', pathType }) => isPattern(path, pathType)) : []
  const pathCost = patterns.reduce((sum, { path }) => sum + patternCost(path!), 0)
  const switches = canary?.switches ?? []
  const switchCost = switches.reduce((sum, { when }) => sum + (when.isPattern ? patternCost(when.value) : 1), 0)
  const origins = treatment.cors?.allowOrigins?.length ?? 0
  const routes = Math.max(1, ways)
  return {
    routes,
    tlsHosts,
    backends,
    // Each switch of a canary repeats the path's test.
    conditions: pathCost * (1 + switches.length) + switchCost * routes + origins * backends.size,
    settingsBytes: routes * settings.length + paths.reduce((sum, { path = '' }) => sum + path.length, 0),
  }
}
