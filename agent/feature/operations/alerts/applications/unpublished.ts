/** Ingresses and load balancers that no client reaches, although no address is down. Pure. */
import { ingresses, namespaces, networkpolicies, services } from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress, NetworkPolicy } from '../../../../../api/schema/generated/types/networking-v1.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { Diagnosis } from './diagnosis/objects.ts'
import { allocationFailureOf, diagnoseIngress, diagnoseService, missingAddress } from './diagnosis/service.ts'
import { isOlder, settleMs, suspects } from './obstacles.ts'
import { named } from './rules.ts'
import { isMuted, limited } from './selection.ts'
import { type ClusterState, objectsIn } from './view-objects.ts'
import { backendUnreachable, serviceWithoutAddress } from './warnings.ts'

const maxListed = 20

const isolating = suspects<NetworkPolicy>([networkpolicies], ({ spec }) => spec?.policyTypes?.includes('Ingress'))
const unallocated = suspects<Service>([services], allocationFailureOf)

const isDue = (state: ClusterState, object: Service | Ingress): boolean =>
  isOlder(state, settleMs, object.metadata?.creationTimestamp) &&
  !isMuted(object, state.view.get(namespaces, '', named(object).namespace)?.object)

export const unpublished = (state: ClusterState): Warning[] =>
  [shutOut, withoutAddress].flatMap((find) => limited(find(state), [], maxListed))

/** A policy that closes a ClusterIP Service is often intended. */
function shutOut(state: ClusterState): Warning[] {
  return [...new Set(isolating(state).map(({ object }) => named(object).namespace))].flatMap((namespace) => {
    const objects = objectsIn(state, namespace)
    const warningOf = (kind: string, object: Service | Ingress, diagnosis?: Diagnosis) =>
      diagnosis?.isByPolicy && isDue(state, object) ? backendUnreachable({ ...named(object), kind }, diagnosis) : []
    const balancers = objects.list(services)!.filter(({ spec }) => spec?.type === 'LoadBalancer')
    return [
      ...objects.list(ingresses)!.flatMap((one) => warningOf('Ingress', one, diagnoseIngress(objects, one))),
      ...balancers.flatMap((one) => warningOf('Service', one, diagnoseService(objects, one))),
    ]
  })
}

function withoutAddress(state: ClusterState): Warning[] {
  return unallocated(state).flatMap(({ object }) =>
    isDue(state, object) ? serviceWithoutAddress({ ...named(object), kind: 'Service' }, missingAddress(object)) : [],
  )
}
