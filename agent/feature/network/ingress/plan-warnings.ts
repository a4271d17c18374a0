import type { Warning } from '../../../framework/warning.ts'
import { nameOf } from './model/hosts.ts'
import type { Plan } from './plan/plan.ts'
import { routeClosed, routeSetAside } from './warnings.ts'

/** The problems of a plan that `skein status` shows. */
export function planWarnings(plan: Plan | undefined): Warning[] {
  const closed = new Set(plan?.problems.filter(({ reason }) => reason === 'Closed').map(({ object }) => nameOf(object)))
  const setAside = plan?.problems.filter(({ reason }) => reason === 'SetAside') ?? []
  return [
    ...setAside.map(({ object, message }) => routeSetAside(nameOf(object), message)),
    ...[...closed].map(routeClosed),
  ]
}
