import { defineWarning } from '../../framework/warning.ts'

export const serviceNotServed = defineWarning(
  {
    code: 'service-not-served',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A Service exceeds the rule limit and is not served on the node.',
    remedy: 'Reduce the ports, addresses or endpoints of the Service.',
  },
  (service: string, reason: string) => ({
    object: service,
    text: `the Service ${service} is not served on this node: ${reason}`,
  }),
)

export const serviceWithoutSrv = defineWarning(
  {
    code: 'service-without-srv',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A Service has too many addresses and ports for SRV records.',
    remedy: 'Reduce the ports or endpoints of the Service.',
  },
  (service: string, limit: number) => ({
    object: service,
    text: `the Service ${service} has no SRV records: its addresses times its ports exceed ${limit}`,
  }),
)
