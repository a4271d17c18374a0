import { callAccess, type FeatureView, lazyComponent } from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'DNS names',
    icon: 'M12 3v3M12 13v8M5 6h12l3 3.5l-3 3.5H5z',
    section: 'network',
    needs: () => callAccess('get', 'dns-list'),
    Component: lazyComponent(async () => (await import('./names.tsx')).Names),
  },
}
