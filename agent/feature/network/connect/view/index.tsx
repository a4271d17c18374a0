import {
  callAccess,
  callAdmin,
  type FeatureView,
  lazyComponent,
} from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Remote access',
    icon: 'M5 5h14v10H5zM2 19h20',
    section: 'security',
    needs: () => callAccess('get', 'connect-list'),
    optional: {
      purpose: 'Reach the cluster from a laptop. Start with skein connect add.',
      isInUse: async () => (await callAdmin<number>('connect-count')) > 0,
    },
    Component: lazyComponent(async () => (await import('./profiles.tsx')).RemoteAccess),
  },
}
