import { defineWarning } from '../../../framework/warning.ts'

export const noWitness = defineWarning(
  {
    code: 'failover-no-witness',
    severity: 'warning',
    scope: 'node',
    causedBy: ['named-node'],
    summary:
      'A neighbour does not respond, and neither does any other device, so the node cannot tell whether the neighbour is dead.',
    remedy:
      "Check the node's cable and switch. If the network has no gateway, add a device's address to spec.arpTargets of the Site.",
  },
  (names: string[]) => ({
    aboutNodes: names,
    text: `fast failover is not possible for ${names.join(', ')}, because nothing on the local network responds`,
    remedy: "check this node's cable, or add a device's address to spec.arpTargets of the Site",
  }),
)

export const probeFailed = defineWarning(
  {
    code: 'failover-probe-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The node cannot send ARP requests, so it cannot tell whether an unreachable neighbour is dead.',
    remedy: 'Allow the agent to open packet sockets (CAP_NET_RAW and AF_PACKET).',
  },
  (reason: string) => ({
    text: `unreachable neighbours cannot be probed: ${reason}`,
    remedy: 'allow the agent to open packet sockets',
  }),
)
