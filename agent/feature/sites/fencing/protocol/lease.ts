import { freezeAfterMs, grantedLeaseMs } from '../../../../control/object/failover-timing.ts'
/** Whether a server's guarded pods may run. Pure; all times are milliseconds since the host booted. */

/** Addresses by node name: the servers that can fence this one, and whose hosts it asks while it has no quorum. */
export type Hosts = Readonly<Record<string, string>>

export interface Lease {
  /** At this time the site log had no fence for this server. */
  confirmedMs: number
  /** For each host, when the last request that it answered was sent. */
  answeredMs: Readonly<Record<string, number>>
}

export const expiredLease: Lease = { confirmedMs: -freezeAfterMs, answeredMs: {} }

/** With the server itself, this many hosts are a majority. */
export const answersNeeded = (hosts: Hosts): number => Math.ceil(Object.keys(hosts).length / 2)

/** Without this many hosts, the rest is no majority. */
export const reportsNeeded = (hosts: Hosts): number => Object.keys(hosts).length - answersNeeded(hosts) + 1

export const withConfirmation = (lease: Lease, atMs: number): Lease =>
  atMs > lease.confirmedMs ? { ...lease, confirmedMs: atMs } : lease

/** A host that was out of reach for too long may have reported this server, so it counts again only after a confirmation. */
export function withAnswer(lease: Lease, host: string, askedMs: number): Lease {
  return counts(lease, host, askedMs) ? { ...lease, answeredMs: { ...lease.answeredMs, [host]: askedMs } } : lease
}

/** The lapse is judged after the grant's arrival, because the host may have reported this server while the challenge was under way. */
export function withGrant(lease: Lease, host: string, askedMs: number, nowMs: number): Lease {
  return counts(lease, host, nowMs, grantedLeaseMs)
    ? { ...lease, answeredMs: { ...lease.answeredMs, [host]: askedMs } }
    : lease
}

/** @param hosts undefined while they are being changed */
export function mayRun(lease: Lease, hosts: Hosts | undefined, nowMs: number, leaseMs = freezeAfterMs): boolean {
  if (hosts === undefined) return nowMs - lease.confirmedMs < leaseMs
  return Object.keys(hosts).filter((host) => counts(lease, host, nowMs, leaseMs)).length >= answersNeeded(hosts)
}

function counts({ confirmedMs, answeredMs }: Lease, host: string, atMs: number, leaseMs = freezeAfterMs): boolean {
  return atMs - confirmedMs < leaseMs || atMs - (answeredMs[host] ?? confirmedMs) < leaseMs
}
