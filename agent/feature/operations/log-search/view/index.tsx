import { type FeatureView, lazyComponent, type Subject } from '../../dashboard/browser/view-api.ts'

const kinds = ['Namespace', 'Pod', 'Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob']

export const view: FeatureView = {
  objectTab: {
    title: 'Log search',
    appliesTo: ({ kind }) => kinds.includes(kind.kind),
    showsMissingObject: true,
    Component: lazyComponent<Subject>(async () => (await import('./log-search.tsx')).LogSearch),
  },
}
