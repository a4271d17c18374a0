import { type Demand, patternCost } from '../model/budget.ts'
import { checkSize } from '../model/checks.ts'
import type { Reference, Route, RouteMatch } from '../model/gateway-kinds.ts'

/** What a route adds to the configuration when it is attached to this number of listeners and hosts. */
export function routeDemand(route: Route, listeners: number, hosts: number) {
  const backends = new Map<string, string>()
  const demand = { routes: 0, conditions: 0, settingsBytes: 0, backends } satisfies Demand
  const addBackend = ({ namespace = route.metadata!.namespace, name, port }: Reference, settings = '') =>
    backends.set(`${namespace}/${name}:${port} ${settings}`, `${namespace}/${name}`)
  for (const { matches = [], filters = [], backendRefs = [], timeouts } of route.spec.rules ?? []) {
    const [times, targets] = [matches.length || 1, backendRefs.length || 1]
    const [ofMatches, ofFilters, ofBackends] = [matches, filters, backendRefs].map(
      (part) => JSON.stringify(part).length,
    ) as [number, number, number]
    demand.routes += hosts * times * targets
    demand.settingsBytes += hosts * ofMatches + listeners * times * (targets * ofFilters + ofBackends)
    // Checked before anything is built for each combination.
    checkSize(demand.routes, demand.settingsBytes)
    demand.conditions += hosts * matches.reduce((sum, match) => sum + conditionsOf(match), 0)
    for (const reference of backendRefs.length > 0 ? backendRefs : [undefined]) {
      const applied = [...filters, ...(reference?.filters ?? [])]
      for (const { cors, requestMirror } of applied) {
        demand.conditions += cors?.allowOrigins?.length ?? 0
        if (requestMirror?.backendRef) addBackend(requestMirror.backendRef)
      }
      if (!reference) continue
      const settings = Bun.hash(JSON.stringify([applied, timeouts]))
      // A rewritten prefix puts the path's length into the backend's rules, and a redirect the listener's port.
      const byPath = applied.some(({ urlRewrite, requestRedirect }) => (urlRewrite ?? requestRedirect)?.path)
      const variants = (byPath ? times : 1) * (applied.some((one) => one.requestRedirect) ? listeners : 1)
      for (let variant = 0; variant < variants; variant++) addBackend(reference, `${settings} ${variant}`)
    }
  }
  return demand
}

function conditionsOf({ path, method, headers = [], queryParams = [] }: RouteMatch): number {
  const costOf = ({ type, value = '' }: { type?: string; value?: string }) =>
    type === 'RegularExpression' ? patternCost(value) : 1
  const grpc = typeof method === 'object' ? method : undefined
  return (
    (path?.type === 'RegularExpression' ? costOf(path) : 0) +
    (grpc && (grpc.type === 'RegularExpression' || !grpc.service) ? patternCost(`${grpc.service}/${grpc.method}`) : 0) +
    [...headers, ...queryParams].reduce((sum, one) => sum + costOf(one), 0)
  )
}
