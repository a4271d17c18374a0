import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { SiteDeploymentStatus } from './shared/kind.ts'
import type { ClusterObjects } from './shared/stack.ts'

export interface Rollout extends Partial<SiteDeploymentStatus> {
  kind: string
  /** Empty for a SiteStack. */
  namespace: string
  name: string
}

export const rolloutsCall = adminCall('site-rollouts', {})
  .reads()
  .delegable()
  .perNamespace({
    groupPath: '/apis/skein.local/v1',
    resource: 'sitedeployments',
    select: (all: Rollout[], namespace) => all.filter((one) => one.namespace === namespace),
  })
  .returns<Rollout[]>()

export const reviewCall = adminCall('site-stack-review', { stack: field.string })
  .reads()
  .logs('stack')
  .returns<ClusterObjects[]>()

export const approveCall = adminCall('site-stack-approve', { stack: field.string, digest: field.string })
  .logs('stack', 'digest')
  .returns<void>()
