import { adminCall } from '../../../framework/admin-rpc.ts'
import type { SiteDeploymentStatus } from './shared/kind.ts'

export interface Rollout extends Partial<SiteDeploymentStatus> {
  /** Absent from nodes of earlier releases, which know only SiteDeployments. */
  kind?: string
  /** Empty for a SiteStack. */
  namespace: string
  name: string
}

export const rolloutsCall = adminCall('site-rollouts', {}).reads().delegable().returns<Rollout[]>()
