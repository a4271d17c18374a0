import { type FeatureView, ingressAccess, lazyComponent } from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Certificates',
    icon: 'M7 9a5 5 0 1 0 10 0A5 5 0 0 0 7 9M9 13v8l3-2 3 2v-8',
    section: 'network',
    needs: ingressAccess,
    Component: lazyComponent(async () => (await import('./certificates.tsx')).Certificates),
  },
}
