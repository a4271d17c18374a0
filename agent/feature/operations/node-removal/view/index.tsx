import { callAccess, type FeatureView, lazyComponent } from '../../dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Servers',
    icon: 'M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.1M8 16.5h.1',
    section: 'cluster',
    needs: () => callAccess('get', 'node-list'),
    Component: lazyComponent(async () => (await import('./servers.tsx')).Servers),
  },
}
