import { callAccess, type FeatureView, lazyComponent } from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Address pools',
    icon: 'M12 3v18M4 21v-9h16v9',
    section: 'network',
    needs: () => callAccess('get', 'pool-list'),
    Component: lazyComponent(async () => (await import('./pools.tsx')).Pools),
  },
}
