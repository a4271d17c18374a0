import { defineWarning } from '../../framework/warning.ts'
import { probePort } from '../address/probe-addresses.ts'

const rules = 'see nft list ruleset and iptables-legacy -S'

function outsideDnsRemedy(servers: string, answersHost: boolean): string {
  if (servers === '')
    return '/etc/resolv.conf no longer names a server; add one, or restart the agent if that is intended'
  return answersHost
    ? `the name servers (${servers}) answer the host but not the cluster DNS; see the agent's log, and restart the agent`
    : `the name servers (${servers}) do not answer; check the uplink, or name working servers in /etc/resolv.conf`
}

export const noProbes = defineWarning(
  {
    code: 'pod-network',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['runtime'],
    summary: 'The node cannot connect a network namespace.',
    remedy: 'Run skein check.',
  },
  (error: string) => ({
    text: `this node cannot connect a network namespace as it does for pods (${error})`,
    remedy: 'run skein check, and load the kernel module veth',
  }),
)

export const noRepair = defineWarning(
  {
    code: 'host-network',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: [],
    signals: 'host-network',
    summary: 'A network setting of the host was changed and cannot be restored.',
    remedy: 'Restore the setting, or restart the agent.',
  },
  (error: string) => ({
    text: `a network setting of this node was changed and cannot be restored (${error})`,
    remedy: 'set it by hand, or restart the agent',
  }),
)

export const networkOverlap = defineWarning(
  {
    code: 'network-overlap',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: [],
    signals: 'host-network',
    summary: "A network that overlaps one of the cluster's IP ranges has appeared on the host.",
    remedy: 'Remove or renumber that network. Until then, a restart of the agent leaves the node NotReady.',
  },
  (overlap: string) => ({ text: overlap }),
)

export const rulesWait = defineWarning(
  {
    code: 'service-rules',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: [],
    signals: 'host-network',
    summary: 'The nftables rules for Services cannot be applied.',
    remedy: "Read the agent's log, and run skein check.",
  },
  () => ({
    text: 'this node cannot apply its nftables rules for Services',
    remedy: "see the agent's log for the kernel's error, and run skein check",
  }),
)

export const podToPod = defineWarning(
  {
    code: 'pod-to-pod',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['cpu', 'host-network'],
    summary: 'Pods on the node cannot reach each other.',
    remedy: "Let the host's firewall forward the pod range.",
  },
  (clusterCidr: string) => ({
    text: 'pods on this node cannot reach each other',
    remedy: `let the host's firewall forward packets from and to ${clusterCidr} (${rules})`,
  }),
)

export const podToService = defineWarning(
  {
    code: 'pod-to-service',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['cpu', 'host-network'],
    summary: 'Pods on the node cannot reach Services.',
    remedy: "Remove the host's firewall or NAT rule that matches the Service range.",
  },
  (serviceCidr: string) => ({
    text: 'pods on this node cannot reach Services',
    remedy: `remove the firewall or NAT rule of the host that catches packets to ${serviceCidr} (${rules})`,
  }),
)

export const podToApi = defineWarning(
  {
    code: 'pod-to-api',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['cpu', 'host-network'],
    summary: 'Pods on the node cannot reach the Kubernetes API.',
    remedy: "Let the host's firewall accept TCP from pods to the API's port.",
  },
  (clusterCidr: string, address: string, port: number) => ({
    text: 'pods on this node cannot reach the Kubernetes API at its Service address',
    remedy: `let the host's firewall accept TCP from ${clusterCidr} to ${address} port ${port} (${rules})`,
  }),
)

export const clusterDns = defineWarning(
  {
    code: 'cluster-dns',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['cpu', 'host-network'],
    summary: 'Pods on the node cannot resolve the names of Services.',
    remedy: "Let the host's firewall accept UDP and TCP from pods to the DNS port.",
  },
  (clusterCidr: string, address: string, port: number) => ({
    text: 'pods on this node cannot resolve the names of Services',
    remedy: `let the host's firewall accept UDP and TCP from ${clusterCidr} to ${address} port ${port} (${rules})`,
  }),
)

export const outsideDns = defineWarning(
  {
    code: 'outside-dns',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['offline', 'host-network'],
    summary: 'Pods on the node cannot resolve names outside the cluster.',
    remedy: 'Check the uplink and the name servers in /etc/resolv.conf.',
  },
  (servers: string, answersHost: boolean) => ({
    text: 'pods on this node cannot resolve names outside the cluster',
    remedy: outsideDnsRemedy(servers, answersHost),
  }),
)

export const podToPeer = defineWarning(
  {
    code: 'pod-to-remote-pod',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['named-node', 'cpu', 'runtime', 'host-network'],
    asConsequence: 'redundant',
    summary: 'Pods on the node cannot reach pods on another node.',
    remedy: 'Let the firewalls of both nodes and between them pass the pod range.',
  },
  (peer: string, clusterCidr: string) => ({
    subject: peer,
    peer,
    text: `pods on this node cannot reach pods on ${peer}, although that node is up`,
    remedy: `run skein status --node ${peer}, and let the firewalls of both nodes and between them pass ${clusterCidr} (the probe uses TCP port ${probePort})`,
  }),
)
