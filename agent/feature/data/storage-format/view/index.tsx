import { callAccess, type FeatureView, lazyComponent } from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Storage format',
    icon: 'M9 3h10v18H5V7zM10 7v3M13 7v3M16 7v3',
    section: 'storage',
    needs: () => callAccess('get', 'storage-format-status'),
    optional: {
      purpose: 'See how much each node stores and writes to disk.',
    },
    Component: lazyComponent(async () => (await import('./overview.tsx')).Overview),
  },
}
