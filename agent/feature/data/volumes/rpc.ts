import { withPvcs } from '../../../framework/admin-call/policy.ts'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { VolumeListing } from './listing.ts'
import type { PromotionPlan } from './shared/promotion.ts'
import type { VolumeOverview, VolumeSummary } from './shared/summary.ts'

const node = field.optional(field.string)
const namespace = field.optional(field.string)

/** `self` is the name of the node that responds. */
export const listClusterVolumesCall = adminCall('volumes-list-cluster', { node })
  .reads()
  .delegable()
  .returns<VolumeListing & { self: string }>()

/** `volume` is an ID in the trash, or `NAMESPACE/PVC`. */
export const undeleteVolumeCall = adminCall('volumes-undelete', {
  volume: field.string,
  node,
  pvc: field.optional(field.string),
})
  .delegableInDashboard()
  .logs('volume', 'node', 'pvc')
  .returns<{ id: string; node: string; pvc: string }>()

export interface Purged {
  id: string
  node: string
  /** All holders of a replicated volume. They delete their images after the response. */
  nodes?: string[]
}

export const purgeVolumeCall = adminCall('volumes-purge', { volume: field.string, node })
  .delegable()
  .logs('volume', 'node')
  .returns<Purged>()

export const purgeOrphanCall = adminCall('volumes-purge-orphan', {
  volume: field.string,
  node: field.string,
})
  .logs('volume', 'node')
  .returns<Purged>()

export const purgeDivergedCall = adminCall('volumes-purge-diverged', {
  volume: field.string,
  snapshot: field.string,
  node,
})
  .logs('volume', 'snapshot', 'node')
  .returns<Purged>()

export const overviewCall = adminCall('volumes-overview', { node, namespace })
  .reads()
  .delegable()
  .perNamespace(withPvcs)
  .returns<VolumeOverview>()

/** `volume` is the name of a PV, or `NAMESPACE/PVC`. */
export const describeVolumeCall = adminCall('volumes-describe', { volume: field.string, namespace })
  .reads()
  .delegable()
  .perNamespace({ ...withPvcs, objectField: 'volume' })
  .returns<VolumeSummary>()

/** Without the `digest` of a plan, it changes nothing and only returns the plan. */
export const promoteVolumeCall = adminCall('volumes-promote', {
  volume: field.string,
  to: node,
  force: field.optional(field.boolean),
  digest: field.optional(field.string),
})
  .delegable('volume', 'to', 'digest')
  .forOperators()
  .withoutHistory()
  .logs('volume', 'to', 'digest')
  .returns<PromotionPlan>()
