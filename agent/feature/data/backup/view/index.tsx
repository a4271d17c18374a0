import { type FeatureView, lazyComponent } from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Backups',
    icon: 'M3 5h18v4H3zM5 9v10h14V9M10 13h4',
    section: 'storage',
    needs: (namespace) => ({ verb: 'list', resource: 'persistentvolumeclaims', namespace }),
    Component: lazyComponent(async () => (await import('./backups.tsx')).Backups),
  },
}
