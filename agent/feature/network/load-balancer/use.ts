import { existsSync } from 'node:fs'
import type { BranchState } from '../../../../api/client/site-switch.ts'
import { configmaps, customresourcedefinitions, services } from '../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../api/schema/generated/types/core-v1.ts'
import { crdNameOf } from '../../../control/controller-runtime/built-in-crd.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Use } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import { planName } from '../../../network/ownership/announcement-plan.ts'
import { apiAddressName } from '../../../network/ownership/api-address.ts'
import { isConcerned } from './controller/concerned-services.ts'
import { poolsRef } from './controller/kinds.ts'
import type { loadBalancerFlags } from './flags.ts'
import { ResponderFiles } from './responder/files.ts'
import { addPoolCall, enablePoolsCall, listPoolsCall, removePoolCall } from './rpc.ts'

interface Needs {
  options: ValueOf<typeof loadBalancerFlags>
  directory: DataDirectory
  routingSwitch: BranchState
}

/** The last address may have been deleted while the agent was down. */
const hasResponder = ({ directory }: Pick<Needs, 'directory'>): boolean =>
  existsSync(ResponderFiles.of(directory).directory)

export const use = (node: Needs): Use => ({
  isNeeded: Boolean(node.options.apiAddresses?.length) || hasResponder(node),
  objects: [
    { resource: services, matches: (service) => isConcerned(service as Service) },
    { resource: customresourcedefinitions, name: crdNameOf(poolsRef) },
    ...[planName, apiAddressName].map((name) => ({ resource: configmaps, namespace: 'kube-system', name })),
  ],
  branch: node.routingSwitch,
  calls: [addPoolCall, enablePoolsCall, listPoolsCall, removePoolCall],
})

export const useOnEdge = (node: Pick<Needs, 'directory'>): Use => ({
  isNeeded: hasResponder(node),
  objects: [{ resource: configmaps, namespace: 'kube-system', name: planName }],
})
