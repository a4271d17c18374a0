/** Whether a server's guarded pods may run. Pure; all times are milliseconds since the host booted. */
import { freezeAfterMs } from '../../../../control/object/failover-timing.ts'

/** Addresses by node name: the servers that can fence this one, and whose hosts it asks while it has no quorum. */
export type Hosts = Readonly<Record<string, string>>

export interface Lease {
  /** At this time the site log had no fence for this server. */
  confirmedMs: number
  /** For each host, when the last request that it answered was sent. */
  answeredMs: Readonly<Record<string, number>>
}

/** What the guard has heard from the other servers. Its mode decides which responses extend the lease. */
export interface Responses {
  /** The hosts that have replied to the last probe, and when it was sent. */
  replies: { host: string; askedMs: number }[]
  /** See `Contacts.answeredMs`. */
  grants?: Lease['answeredMs'] | undefined
  /** The time after the responses and all other facts were collected. */
  nowMs: number
}

export const expiredLease: Lease = { confirmedMs: -freezeAfterMs, answeredMs: {} }

/** With the server itself, this many hosts are a majority. */
export const answersNeeded = (hosts: Hosts): number => Math.ceil(Object.keys(hosts).length / 2)

/** Without this many hosts, the rest is no majority. */
export const reportsNeeded = (hosts: Hosts): number => Object.keys(hosts).length - answersNeeded(hosts) + 1

export const withConfirmation = (lease: Lease, atMs: number): Lease =>
  atMs > lease.confirmedMs ? { ...lease, confirmedMs: atMs } : lease

/** A host whose answers have lapsed at `judgedMs` may have reported this server, so it counts again only after a confirmation. */
export function withAnswer(lease: Lease, host: string, askedMs: number, judgedMs: number, leaseMs: number): Lease {
  if (!counts(lease, host, judgedMs, leaseMs)) return lease
  return { ...lease, answeredMs: { ...lease.answeredMs, [host]: askedMs } }
}

/** @param hosts undefined while they are being changed */
export function mayRun(lease: Lease, hosts: Hosts | undefined, nowMs: number, leaseMs: number): boolean {
  if (hosts === undefined) return nowMs - lease.confirmedMs < leaseMs
  return Object.keys(hosts).filter((host) => counts(lease, host, nowMs, leaseMs)).length >= answersNeeded(hosts)
}

function counts({ confirmedMs, answeredMs }: Lease, host: string, atMs: number, leaseMs: number): boolean {
  return atMs - confirmedMs < leaseMs || atMs - (answeredMs[host] ?? confirmedMs) < leaseMs
}
