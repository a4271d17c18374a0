import { type FeatureView, lazyComponent } from '../../dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Alerts',
    icon: 'M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zM10 21h4',
    section: 'cluster',
    needs: () => ({ verb: 'list', resource: 'nodes' }),
    Component: lazyComponent(async () => (await import('./alerts.tsx')).Alerts),
  },
}
