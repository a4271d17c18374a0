import { defineWarning } from '../../../../framework/warning.ts'

export const addressTaken = defineWarning(
  {
    code: 'address-taken',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A load balancer or API address belongs to a node or a router.',
    remedy: 'Choose an address that is free.',
  },
  (address: string, holder: string) => ({
    subject: address,
    text: `${address} is not announced, since ${holder} has it`,
    remedy: 'choose an address that is free',
  }),
)

export const addressConflict = defineWarning(
  {
    code: 'address-conflict',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'Another device on the network uses an announced address.',
    remedy: 'Give that device another address, and exclude the pool from DHCP.',
  },
  (address: string, device: string) => ({
    subject: address,
    text: `the device ${device} uses ${address} too`,
    remedy: 'give that device another address, and exclude this address from DHCP',
  }),
)

export const addressNotServed = defineWarning(
  {
    code: 'address-not-served',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The node cannot serve a port of an IPv6 load balancer address.',
    remedy: 'Stop the program that holds the port, or choose another port.',
  },
  (endpoint: string, reason: string) => ({
    subject: endpoint,
    text: `this node does not serve ${endpoint}: ${reason}`,
  }),
)

export const announcementFailed = defineWarning(
  {
    code: 'announcement-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The node cannot announce addresses on a network interface.',
    remedy: "Check the interface and the agent's log.",
  },
  (device: string, reason: string) => ({
    subject: device,
    text: `this node cannot announce addresses on ${device}: ${reason}`,
  }),
)

export const responderFailing = defineWarning(
  {
    code: 'address-responder-failing',
    severity: 'warning',
    scope: 'node',
    causedBy: ['cpu'],
    summary: 'The process that announces load balancer and API addresses does not start, or keeps failing.',
    remedy: "Free memory, and space in /run. The agent's log has the responder's errors.",
  },
  () => ({
    text: 'this node cannot announce addresses, because skein-responder does not start or keeps failing',
    remedy: "free memory, and space in /run; the agent's log has the responder's errors",
  }),
)

export const handoverFailed = defineWarning(
  {
    code: 'connection-handover-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The node cannot take over open connections when an address moves to it, so they are reset.',
    remedy: 'Check that the kernel has the modules nft_dup_ipv4 and nft_dup_ipv6.',
  },
  (reason: string) => ({ text: `open connections are reset when an address moves to this node: ${reason}` }),
)

export const apiAddressUnreachable = defineWarning(
  {
    code: 'api-address-unreachable',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'No node is on the network of the shared API address.',
    remedy: "Set --api-address to a free address of the servers' own network.",
  },
  (host: string) => ({
    subject: host,
    text: `no node is on the network of --api-address ${host}`,
    remedy: "choose a free address of the servers' own network",
  }),
)
