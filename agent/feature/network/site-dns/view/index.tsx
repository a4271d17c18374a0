import {
  callAccess,
  type FeatureView,
  hasAny,
  kindAt,
  lazyComponent,
} from '../../../operations/dashboard/browser/view-api.ts'

export const view: FeatureView = {
  page: {
    title: 'DNS names',
    icon: 'M12 3v3M12 13v8M5 6h12l3 3.5l-3 3.5H5z',
    section: 'network',
    needs: () => callAccess('get', 'dns-list'),
    optional: {
      purpose: "Publish host names in a site's DNS or by mDNS. Start with skein dns add.",
      isInUse: () =>
        hasAny(kindAt('v1', 'secrets', 'Secret'), {
          namespace: 'kube-system',
          fieldSelector: 'type=skein.local/dns-zone',
        }),
    },
    Component: lazyComponent(async () => (await import('./names.tsx')).Names),
  },
}
