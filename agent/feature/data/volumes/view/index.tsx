import { type FeatureView, lazyComponent } from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Volumes',
    icon: 'M4 6a8 3 0 0 0 16 0A8 3 0 0 0 4 6v12a8 3 0 0 0 16 0V6M4 12a8 3 0 0 0 16 0',
    section: 'storage',
    needs: (namespace) => ({ verb: 'list', resource: 'persistentvolumeclaims', namespace }),
    Component: lazyComponent(async () => (await import('./volumes.tsx')).Volumes),
  },
  SiteCard: lazyComponent(async () => (await import('./volumes.tsx')).SiteVolumes),
}
