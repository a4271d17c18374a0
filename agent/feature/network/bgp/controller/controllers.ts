import { secrets } from '../../../../../api/schema/generated/resources.ts'
import type { ControlContext, ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import { type ControllerDefinition, reads } from '../../../../control/controller-runtime/controller.ts'
import { bgpAdvertisementsRef, DutySwitch, poolsRef } from '../../load-balancer/index.ts'
import { communitiesRef, peersRef, profilesRef } from '../model/kinds.ts'
import { planKey } from '../model/plan.ts'

const name = 'bgp-controller'
const kinds = [peersRef, bgpAdvertisementsRef, profilesRef, communitiesRef, poolsRef]

/** Ends Skein's sessions when the CRDs are deleted or MetalLB itself takes over. */
const planRemover = ({ informers }: ControlContext): ControllerDefinition => ({
  name,
  initial: [planKey],
  watches: [reads(secrets)],
  async reconcile(key, writer) {
    const stored = informers.of(secrets).get(key)
    if (stored) await writer.delete(secrets, stored)
    return undefined
  },
})

export const controllers: readonly ControllerFactory[] = [
  (context) =>
    new DutySwitch(context, {
      name,
      dutyOf: ({ installed, isServed }) => (installed || !isServed(peersRef) ? [] : kinds.filter(isServed)),
      define: async (served) =>
        served.length === 0
          ? planRemover(context)
          : { name, ...(await import('./bgp-controller.ts')).bgpController(context, served) },
    }),
]
