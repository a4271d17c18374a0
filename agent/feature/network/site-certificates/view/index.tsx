import {
  callAccess,
  callAdmin,
  type FeatureView,
  ingressAccess,
  isAllowed,
  lazyComponent,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { CertificateListing } from '../shared/listing.ts'

export const view: FeatureView = {
  page: {
    title: 'Certificates',
    icon: 'M7 9a5 5 0 1 0 10 0A5 5 0 0 0 7 9M9 13v8l3-2 3 2v-8',
    section: 'network',
    needs: ingressAccess,
    optional: {
      purpose: "Get TLS certificates from Let's Encrypt or a private CA.",
      isInUse: async (namespace) => {
        const seesAll = await isAllowed(callAccess('get', 'certificate-list'))
        const listing = await callAdmin<CertificateListing>('certificate-list', {}, seesAll ? {} : { namespace })
        return listing.certificates.length + listing.issuers.length > 0
      },
    },
    Component: lazyComponent(async () => (await import('./certificates.tsx')).Certificates),
  },
}
