/** What each failing probe tells the administrator. Pure. */
import type { HealthFailure } from '../../framework/health.ts'
import { probePort } from './addresses.ts'

const rules = 'see nft list ruleset and iptables-legacy -S'

export const noProbes = (error: string): HealthFailure => ({
  check: 'pod-network',
  message: `this node cannot connect a network namespace as it does for pods (${error})`,
  remedy: 'run skein check, and load the kernel module veth',
})

export const noRepair = (error: string): HealthFailure => ({
  check: 'host-network',
  message: `a network setting of this node was changed and cannot be restored (${error})`,
  remedy: 'set it by hand, or restart the agent',
})

export const rulesWait: HealthFailure = {
  check: 'service-rules',
  message: 'this node cannot apply its nftables rules for Services',
  remedy: "see the agent's log for the kernel's error, and run skein check",
}

export const podToPod = (clusterCidr: string): HealthFailure => ({
  check: 'pod-to-pod',
  message: 'pods on this node cannot reach each other',
  remedy: `let the host's firewall forward packets from and to ${clusterCidr} (${rules})`,
})

export const podToService = (serviceCidr: string): HealthFailure => ({
  check: 'pod-to-service',
  message: 'pods on this node cannot reach Services',
  remedy: `remove the firewall or NAT rule of the host that catches packets to ${serviceCidr} (${rules})`,
})

export const podToApi = (clusterCidr: string, address: string, port: number): HealthFailure => ({
  check: 'pod-to-api',
  message: 'pods on this node cannot reach the Kubernetes API at its Service address',
  remedy: `let the host's firewall accept TCP from ${clusterCidr} to ${address} port ${port} (${rules})`,
})

export const clusterDns = (clusterCidr: string, address: string, port: number): HealthFailure => ({
  check: 'cluster-dns',
  message: 'pods on this node cannot resolve the names of Services',
  remedy: `let the host's firewall accept UDP and TCP from ${clusterCidr} to ${address} port ${port} (${rules})`,
})

export const outsideDns = (servers: string, answersHost: boolean): HealthFailure => ({
  check: 'outside-dns',
  message: 'pods on this node cannot resolve names outside the cluster',
  remedy: outsideDnsRemedy(servers, answersHost),
})

function outsideDnsRemedy(servers: string, answersHost: boolean): string {
  if (servers === '')
    return '/etc/resolv.conf no longer names a server; add one, or restart the agent if that is intended'
  return answersHost
    ? `the name servers (${servers}) answer the host but not the cluster DNS; see the agent's log, and restart the agent`
    : `the name servers (${servers}) do not answer; check the uplink, or name working servers in /etc/resolv.conf`
}

export const podToPeer = (peer: string, clusterCidr: string): HealthFailure => ({
  check: 'pod-to-remote-pod',
  peer,
  message: `pods on this node cannot reach pods on ${peer}, although that node is up`,
  remedy: `run skein status on ${peer}, and let the firewalls of both nodes and between them pass ${clusterCidr} (the probe uses TCP port ${probePort})`,
})
