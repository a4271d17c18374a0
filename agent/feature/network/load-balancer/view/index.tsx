import {
  callAccess,
  callAdmin,
  type FeatureView,
  lazyComponent,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { PoolsInUse } from '../shared/responses.ts'

export const view: FeatureView = {
  page: {
    title: 'Address pools',
    icon: 'M12 3v18M4 21v-9h16v9',
    section: 'network',
    needs: () => callAccess('get', 'pool-list'),
    optional: {
      purpose: "Give LoadBalancer Services their own addresses on a site's network.",
      isInUse: async () => (await callAdmin<PoolsInUse>('pool-list')).pools.length > 0,
    },
    Component: lazyComponent(async () => (await import('./pools.tsx')).Pools),
  },
}
