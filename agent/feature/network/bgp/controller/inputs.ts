import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { Node, Secret, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { PlannedAddress } from '../../../../network/ownership/announcement-plan.ts'
import type { BGPAdvertisement, Pool } from '../../load-balancer/index.ts'
import type { BFDProfile, BGPPeer, Community } from '../model/kinds.ts'
import type { BgpPlan } from '../model/plan.ts'

/** What the plan is computed from. The objects are those of the administrators' namespaces, oldest first. */
export interface Inputs {
  peers: BGPPeer[]
  advertisements: BGPAdvertisement[]
  profiles: BFDProfile[]
  communities: Community[]
  pools: Pool[]
  addresses: PlannedAddress[]
  /** Without edge nodes. */
  nodes: Node[]
  service(key: string): Service | undefined
  secret(key: string): Secret | undefined
  /** An object that has become invalid keeps its settings from here, so that a mistake withdraws no route. */
  previous: BgpPlan
  /** Records what is wrong with an object. The first message counts. */
  report(object: KubernetesObject, message: string): void
}

export const keptNote = '; its last valid settings stay in use'
