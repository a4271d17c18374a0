/** Chooses the protocol that fences a server. docs/internals/failover.md describes the modes and the switch. Pure. */
import type { OwnSiteLog } from '../../../../framework/state/site-logs.ts'
import { switching } from './arp.ts'
import type { Mode } from './contract.ts'
import { grants } from './grants.ts'
import { type GuardRecord, guardPrefix } from './records.ts'

/** Callers pass the facts that they know. An `Order` gives the guard's mode, and a `GuardRecord` gives the published mode. */
interface ModeFacts {
  /** The server's guard has been ordered to use grants. */
  usesGrants?: true | undefined
  /** Every peer grants to the server, so its guard can get that order. */
  isPathProven?: boolean | undefined
  /** The wait in the server's record. */
  waitMs?: number | undefined
}

export function modeOf({ usesGrants, isPathProven, waitMs }: ModeFacts = {}): Mode {
  return usesGrants || isPathProven || waitMs ? grants : switching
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
