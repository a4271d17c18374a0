import { type FeatureView, hasAny, kindAt, lazyComponent } from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'Helm',
    section: 'applications',
    needs: (namespace) => ({ verb: 'list', group: '', resource: 'secrets', namespace }),
    icon: 'M12 6a6 6 0 1 0 0 12a6 6 0 0 0 0-12M12 2v20M3.3 7l17.4 10M3.3 17l17.4-10',
    optional: {
      purpose: 'Install Helm charts. Start with skein helm install.',
      isInUse: async (namespace) =>
        (await hasAny(kindAt('v1', 'secrets', 'Secret'), { namespace, labelSelector: 'owner=helm' })) ||
        (await hasAny(kindAt('v1', 'configmaps', 'ConfigMap'), { namespace, labelSelector: 'owner=helm' })) ||
        hasAny(kindAt('helm.cattle.io/v1', 'helmcharts', 'HelmChart'), { namespace }),
    },
    Component: lazyComponent(async () => (await import('./releases.tsx')).Releases),
  },
  objectTab: {
    title: 'Release',
    Component: lazyComponent(async () => (await import('./revision.tsx')).Revision),
    appliesTo: ({ kind, object }) =>
      ['secrets', 'configmaps'].includes(kind.id) && object.metadata.labels?.owner === 'helm',
  },
}
