/** The order in which every view lists incidents. Pure. */
import type { Incident } from './health.ts'

/** The warnings that say that an application does not serve its clients. */
const downCodes = [
  'workload-unavailable',
  'volume-primary-dead',
  'address-down',
  'backend-unreachable',
  'service-port-closed',
  'service-without-address',
]
/** A route leads nowhere. That is an outage, unless the application was deleted on purpose. */
const deadEndCodes = ['service-without-workload', 'ingress-without-service']

/** Whether an application is down. That is so minutes before the incident becomes critical. */
export const isOutage = ({ code, severity, details }: Incident): boolean =>
  // A crash loop is critical only while its workload has no ready pod.
  (code === 'workload-crash-loop' && severity === 'critical') ||
  [{ code }, ...details].some((one) => downCodes.includes(one.code))

/** Lower is more urgent. */
export function rankOf(incident: Incident): number {
  const isCritical = incident.severity === 'critical'
  if (incident.acknowledged) return 5
  if (isOutage(incident)) return isCritical ? 0 : 1
  if (isCritical) return 2
  return deadEndCodes.includes(incident.code) ? 3 : 4
}

export const byUrgency = (a: Incident, b: Incident): number => rankOf(a) - rankOf(b)

/** The sites in which an application is down, and nobody has acknowledged it. */
export const sitesWithOutage = (incidents: readonly Incident[]): Set<string> =>
  new Set(incidents.flatMap((one) => (isOutage(one) && !one.acknowledged ? one.sites : [])))
