import type { Deployment } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import { DutySwitch } from './duty-switch.ts'
import { advertisementsRef, bgpAdvertisementsRef, poolsRef } from './kinds.ts'
import { nodeAddressController } from './node-addresses.ts'

/** Whether Skein allocates from the pools, and the class of the Services that are left to an installed MetalLB. */
interface Duty {
  hasPools: boolean
  hasBgp: boolean
  othersClass?: string
}

function classOf({ spec }: Deployment): string {
  const words = spec?.template.spec?.containers.flatMap(({ args = [] }) => args) ?? []
  return /-lb-class[= ](\S*)/.exec(words.join(' '))?.[1] ?? ''
}

/** Runs the one controller for services of type LoadBalancer that fits what is installed in the cluster. */
const loadBalancers: ControllerFactory = (context) =>
  new DutySwitch<Duty>(context, {
    name: 'service-controller',
    dutyOf({ installed, isServed }) {
      const hasPools = !installed && isServed(poolsRef) && isServed(advertisementsRef)
      const leftClass = context.omitsNodeLoadBalancer && !hasPools ? '' : undefined
      return {
        hasPools,
        hasBgp: hasPools && isServed(bgpAdvertisementsRef),
        othersClass: installed ? classOf(installed) : leftClass,
      }
    },
    define: async ({ hasPools, hasBgp, othersClass }) =>
      hasPools
        ? (await import('./pool-controller.ts')).poolController(context, hasBgp)
        : nodeAddressController(context, othersClass),
  })

export const controllers: readonly ControllerFactory[] = [loadBalancers]
