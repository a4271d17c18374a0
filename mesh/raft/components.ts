import type { ComponentInterfaces } from './component-interfaces.ts'
import { ConfigurationChanges } from './configuration-changes.ts'
import { Election } from './election.ts'
import { Feed } from './feed.ts'
import { Follower } from './follower.ts'
import { Reads } from './reads.ts'
import { Replication } from './replication.ts'
import { Snapshots } from './snapshots.ts'
import type { State } from './state.ts'
import { Transfer } from './transfer.ts'

/** The concerns as `Raft` has them: whole, where they see of each other what `Parts` names. */
export interface Components extends ComponentInterfaces {
  readonly election: Election
  readonly replication: Replication
  readonly follower: Follower
  readonly reads: Reads
  readonly changes: ConfigurationChanges
  readonly snapshots: Snapshots
  readonly transfer: Transfer
  readonly feed: Feed
}

export function createComponents(state: State): Components {
  const parts = { state } as { -readonly [part in keyof Components]: Components[part] }
  parts.election = new Election(parts)
  parts.replication = new Replication(parts)
  parts.follower = new Follower(parts)
  parts.reads = new Reads(parts)
  parts.changes = new ConfigurationChanges(parts)
  parts.snapshots = new Snapshots(parts)
  parts.transfer = new Transfer(parts)
  parts.feed = new Feed(parts)
  return parts
}
