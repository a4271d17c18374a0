import { defineWarning } from '../../../framework/warning.ts'
import type { NameReport, ZoneReport } from './shared/report.ts'

export const zoneWarning = defineWarning(
  {
    code: 'dns-zone-failing',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['offline'],
    summary: "The records in a site's DNS zone cannot be updated.",
    remedy: "Check the DNS server, and correct the zone's settings with skein dns add.",
  },
  ({ zone, site, error }: Omit<ZoneReport, 'names'>) => ({
    subject: `${site}/${zone}`,
    text: `the DNS zone ${zone} of site ${site} is not updated: ${error}`,
  }),
)

export const nameWarning = defineWarning(
  {
    code: 'dns-name-unpublished',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: "A host name is not published in a site's DNS, because it is taken, reserved or invalid.",
    remedy: 'Run skein dns list to see the reason for each name.',
  },
  ({ zone, site }: ZoneReport, { name, resource, message }: NameReport, others: number) => ({
    subject: `${site}/${zone}`,
    text: `${name} of ${resource} is not published in site ${site}: ${message}${others > 0 ? ` (skein dns list shows ${others} more)` : ''}`,
  }),
)
