import { chosenNamespace, type FeatureView, lazyComponent, useLive } from '../../dashboard/browser/view-api.ts'

const AvailabilityPage = lazyComponent(async () => (await import('./report.tsx')).AvailabilityPage)
const ObjectAvailability = lazyComponent(async () => (await import('./report.tsx')).ObjectAvailability)
const recordedKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'Ingress', 'IngressRoute', 'Gateway']

export const view: FeatureView = {
  page: {
    title: 'Availability',
    section: 'applications',
    icon: 'M4 6h16v14H4zM8 3v5M16 3v5M9 14l2 2 4-4',
    Component: () => <AvailabilityPage namespace={useLive(chosenNamespace)} />,
  },
  objectTab: {
    title: 'Availability',
    appliesTo: ({ kind: { kind }, object }) =>
      recordedKinds.includes(kind) || (kind === 'Service' && object.spec?.type === 'LoadBalancer'),
    Component: ObjectAvailability,
  },
}
