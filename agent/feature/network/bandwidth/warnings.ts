import { defineWarning } from '../../../framework/warning.ts'

export const unknownSiteWarning = defineWarning(
  {
    code: 'bandwidth-unknown-site',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A bandwidth limit names a site that has no node.',
    remedy: 'Set the limit for the right site with skein bandwidth set, and run skein bandwidth remove SITE.',
  },
  (site: string) => ({
    subject: site,
    values: { SITE: site },
    text: `the bandwidth limit of ${site} has no effect: no node is in that site`,
  }),
)
