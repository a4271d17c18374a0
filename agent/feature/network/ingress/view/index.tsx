import {
  type FeatureView,
  hasAny,
  ingressAccess,
  kindAt,
  lazyComponent,
} from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Ingress rules',
    icon: 'M14 4h6v16h-6M3 12h12M11 8l4 4-4 4',
    section: 'network',
    needs: ingressAccess,
    optional: {
      purpose: 'Route HTTP requests to Services. Start by creating an Ingress or a Gateway.',
      isInUse: async (namespace) =>
        (await hasAny(kindAt('networking.k8s.io/v1', 'ingresses', 'Ingress'), { namespace })) ||
        (await hasAny(kindAt('gateway.networking.k8s.io/v1', 'gateways', 'Gateway'))) ||
        hasAny(kindAt('traefik.io/v1alpha1', 'ingressroutes', 'IngressRoute'), { namespace }),
    },
    Component: lazyComponent(async () => (await import('./rules.tsx')).Rules),
  },
}
