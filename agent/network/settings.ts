import type { ApiObject } from '../../api/object/object.ts'
import type { ObjectCheck } from '../../api/object/object-check.ts'
import { services } from '../../api/schema/generated/resources.ts'
import { invalidValue, metadataSettings } from '../framework/settings-checks.ts'
import { trafficScopeAnnotation } from './address/endpoint-selection.ts'
import { state as dnsState } from './dns/settings.ts'

const scopeOf = ({ metadata }: ApiObject): string | undefined => metadata.annotations?.[trafficScopeAnnotation]

/** A wrong value is refused, because it would send traffic to other sites unnoticed. */
const trafficScope: ObjectCheck = {
  resources: [services],
  matches: (service) => scopeOf(service) !== undefined,
  async inspect(service) {
    const scope = scopeOf(service)!
    if (scope === 'site' || scope === 'cluster') return []
    const field = `metadata.annotations[${trafficScopeAnnotation}]`
    return [invalidValue(field, scope, 'expected "site" or "cluster"', (stored) => scopeOf(stored) === scope)]
  },
}

/** Warns of a misspelt annotation name. */
const spelling = metadataSettings([services], 'annotations', { [trafficScopeAnnotation]: () => [] })

export const state: typeof dnsState = (cluster) => [...dnsState(cluster), trafficScope, spelling]
