import { defineWarning } from '../../framework/warning.ts'

export const nodeIpMissing = defineWarning(
  {
    code: 'node-ip-missing',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'An address given with --node-ip is not an address of the node.',
    remedy: 'Correct --node-ip.',
  },
  (address: string, node: string) => ({
    subject: address,
    text: `--node-ip ${address} is not an address of ${node}, so nothing is offered there`,
    remedy: 'correct the setting',
  }),
)

export const portRefused = defineWarning(
  {
    code: 'port-refused',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A Service or pod does not get a port or address that it requests.',
    remedy: "Read the object's events, and choose another port or address.",
  },
  (kind: 'Service' | 'pod', key: string, reason: string) => ({
    subject: `${kind.toLowerCase()}/${key}`,
    object: key,
    text: `the ${kind} ${key} is not fully served: ${reason}`,
  }),
)

export const manyPortsRefused = defineWarning(
  {
    code: 'port-refused-more',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'More than five Services and pods are refused a port.',
    remedy: 'Read their events.',
  },
  (count: number) => ({ text: `${count} Services and pods do not get a port`, remedy: 'see their events' }),
)
