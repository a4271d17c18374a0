import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Warning } from '../../../framework/warning.ts'
import { outdatedProxies } from '../../../network/ownership/ingress-state.ts'
import { nameOf } from './model/hosts.ts'
import type { Objects } from './model/plan-input.ts'
import { activeAccessKeys } from './nginx/config-map.ts'
import type { Plan } from './plan/plan.ts'
import { proxyOutdated, routeClosed, routeSetAside } from './warnings.ts'

/** The problems of a plan that `skein status` shows. */
export function planWarnings(plan: Plan | undefined, objects: Objects): Warning[] {
  const closed = new Set(plan?.problems.filter(({ reason }) => reason === 'Closed').map(({ object }) => nameOf(object)))
  const outdated =
    plan?.ingressRoutes.length || activeAccessKeys(objects).length ? outdatedProxies(objects.list(nodes)) : []
  const setAside = plan?.problems.filter(({ reason }) => reason === 'SetAside') ?? []
  return [
    ...setAside.map(({ object, message }) => routeSetAside(nameOf(object), message)),
    ...[...closed].map(routeClosed),
    ...outdated.map(proxyOutdated),
  ]
}
