import { adminCall } from '../../../framework/admin-rpc.ts'
import type { SiteDeploymentStatus } from './shared/kind.ts'

export interface Rollout extends Partial<SiteDeploymentStatus> {
  namespace: string
  name: string
}

export const rolloutsCall = adminCall('site-rollouts', {}).reads().delegable().returns<Rollout[]>()
