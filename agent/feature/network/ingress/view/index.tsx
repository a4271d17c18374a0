import { type FeatureView, ingressAccess, lazyComponent } from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Ingress rules',
    icon: 'M14 4h6v16h-6M3 12h12M11 8l4 4-4 4',
    section: 'network',
    needs: ingressAccess,
    Component: lazyComponent(async () => (await import('./rules.tsx')).Rules),
  },
}
