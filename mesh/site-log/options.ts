import type { BranchDisk } from '../branch/options.ts'
import type { Clock } from '../clock/clock.ts'
import type { Logger } from '../logger/logger.ts'
import type { Arbiter } from '../pair/arbiter.ts'
import type { Transport } from './message.ts'

export interface SiteLogOptions {
  site: string
  /** This node's name. */
  self: string
  /** The names of the site's servers, including absent ones. */
  members(): readonly string[]
  /** The arbiter for new pairings, or the one with this name. */
  arbiter(name?: string): Arbiter | undefined
  /** Without an arbiter, the server with the highest weight gets the only vote. */
  weightOf(node: string): number
  zoneOf?(node: string): string | undefined
  /** Asked by the only voter directly before it gives another server a vote, and again at each check until it is true. */
  prepareToShareVote?(): boolean
  /** Whether this server would be of no use with the only vote now, so that its claim waits up to `deferClaimMs` for the partner. */
  defersTo?(partner: string): boolean
  /** The records or the status may have changed. */
  changed(): void
  disk: BranchDisk
  transport: Transport
  clock: Clock
  log: Logger
}

/** Nodes are given by name. */
export interface SiteLogStatus {
  site: string
  generation: number
  /** Rises with each takeover by the router's rule or by a person, which may lose decisions of another server. */
  fork: number
  /** False until this node has received the log. */
  hasLog: boolean
  /** Absent without a quorum. Only a barrier proves that it is current. */
  leader?: string | undefined
  /** During a change, the old and the new voters. */
  voters: string[]
  /** Of two voters. */
  arbiter?: string | undefined
  /** Why this node cannot store the log. */
  error?: string | undefined
}
