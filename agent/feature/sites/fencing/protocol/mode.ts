/** Chooses the protocol that fences a server. docs/internals/failover.md describes the modes and the switch. Pure. */
import type { OwnSiteLog } from '../../../../framework/state/site-logs.ts'
import { arp, switching } from './arp.ts'
import type { Mode } from './contract.ts'
import { grants } from './grants.ts'
import { type GuardRecord, guardPrefix } from './records.ts'

/** Callers pass the facts that they know. An `Order` gives the guard's mode, and a `GuardRecord` gives the published mode. */
interface ModeFacts {
  /** Whether the cluster has the feature level for grants. If it is unknown, the order or the record is trusted. */
  hasLevel?: boolean | undefined
  /** The server's guard has been ordered to use grants. */
  usesGrants?: true | undefined
  /** Every peer grants to the server, so its guard can get that order. */
  isPathProven?: boolean | undefined
  /** The wait in the server's record. */
  waitMs?: number | undefined
  /** The caller's guard grants to its peers, or must do so because a lease in the site depends on that. */
  isGranting?: boolean
}

export function modeOf({ hasLevel, usesGrants, isPathProven, waitMs, isGranting }: ModeFacts = {}): Mode {
  // Below the level, the cluster was restored and switches back, or an earlier release has left a false record.
  if (hasLevel !== false && (usesGrants || isPathProven || waitMs)) return grants
  return hasLevel || usesGrants || isGranting ? switching : arp
}

/** Whether the node has published that its lease depends on grants. */
export const reliesOnGrants = (node: string, records: OwnSiteLog['records']): boolean =>
  modeOf(records.get<GuardRecord>(guardPrefix + node)?.value) === grants

/** `GuardRecord.waitMs` by node name. Undefined if no server's lease depends on grants. */
export function fenceWaitsOf(records: OwnSiteLog['records']): Record<string, number> | undefined {
  const published = records.list<GuardRecord>(guardPrefix).filter(({ value }) => modeOf(value) === grants)
  if (published.length === 0) return undefined
  return Object.fromEntries(published.map(({ key, value }) => [key.slice(guardPrefix.length), value.waitMs!]))
}
