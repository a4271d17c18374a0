import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { explicitZoneOf, siteOf } from '../../../../../api/object/site.ts'

/**
 * The zones over which the cluster's voters spread, by the keys of `servers`. Two zones cannot survive the loss of either one, and
 * zones that only other sites have must not draw the voters out of the home site. Pure.
 */
export function voterZones(
  servers: readonly (readonly [key: string, node: KubernetesObject | undefined])[],
  home: string | undefined,
): Record<string, string> | undefined {
  const zoned = servers.flatMap(([key, node = {}]) => {
    const zone = explicitZoneOf(node)
    return zone ? { key, zone, site: siteOf(node) } : []
  })
  if (new Set(zoned.map(({ zone }) => zone)).size < 3) return undefined
  if (home !== undefined && !zoned.some(({ site }) => site === home)) return undefined
  return Object.fromEntries(zoned.map(({ key, zone }) => [key, zone]))
}
