import { defineWarning } from '../../framework/warning.ts'
import type { Family } from '../address/address.ts'

export const familyUnavailable = defineWarning(
  {
    code: 'ip-family-unavailable',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A node of a dual-stack cluster gives its pods addresses of the primary family only.',
    remedy: 'Correct the cause that the warning names, then recreate the pods that need both families.',
  },
  (family: Family, reason: string) => ({ text: `new pods on this node get no ${family} address, because ${reason}` }),
)

export const familyBlocked = defineWarning(
  {
    code: 'ip-family-blocked',
    severity: 'warning',
    scope: 'node',
    causedBy: ['host-network'],
    summary: "Pods on a node cannot reach each other in the cluster's second address family.",
    remedy: "Allow the pod range in the host's firewall. IPv6 also needs ICMPv6 neighbour discovery on veth devices.",
  },
  (family: Family, range: string) => ({
    text: `pods on this node cannot reach each other by ${family}`,
    remedy: `check that the host's firewall forwards ${range} and accepts ICMP from and to veth devices`,
  }),
)
