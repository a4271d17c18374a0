import { chosenNamespace, type FeatureView, lazyComponent, useLive } from '../../dashboard/browser/view-api.ts'

const AvailabilityPage = lazyComponent(async () => (await import('./report.tsx')).AvailabilityPage)
const ObjectAvailability = lazyComponent(async () => (await import('./report.tsx')).ObjectAvailability)
const recordedKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'Ingress', 'IngressRoute', 'Gateway']

export const view: FeatureView = {
  page: {
    title: 'Availability',
    section: 'applications',
    icon: 'M3 12h4l3-7 4 14 3-7h4',
    Component: () => <AvailabilityPage namespace={useLive(chosenNamespace)} />,
  },
  objectTab: {
    title: 'Availability',
    appliesTo: ({ kind: { kind }, object }) =>
      recordedKinds.includes(kind) || (kind === 'Service' && object.spec?.type === 'LoadBalancer'),
    Component: ObjectAvailability,
  },
}
