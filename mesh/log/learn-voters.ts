import { type Configuration, isVoter, membersOf } from '../raft/configuration.ts'
import type { Index, Term } from '../raft/entry.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { Operations } from './operations/operations.ts'
import { openOperationsCoreIn } from './operations/operations-core.ts'
import { newestConfiguration } from './raft-log/newest-configuration.ts'
import { RaftLog, termAt } from './raft-log/raft-log.ts'
import { openStorage } from './storage.ts'

/** Who takes part, as a peer knows it. */
export interface KnownConfiguration {
  configuration: Configuration
  /** Of the entry that holds it. */
  index: Index
  /** That peer's. */
  commit: Index
  term: Term
}

type Place = Pick<MemberLogOptions, 'directory' | 'secret' | 'cluster' | 'seed' | 'generation' | 'id' | 'logger'>

/**
 * A voter whose operations came from a peer has no entry that says who votes, and the leader has no reason to tell it again: it would
 * never campaign, and when all had lost theirs in turn nobody could lead any more. So it takes what a peer knows, where that is
 * exactly what counts after its last operation; any later change comes with the log. No log may be open on the directory. Throws when
 * that peer is behind this node.
 */
export async function learnVoters(place: Place, known: KnownConfiguration): Promise<void> {
  const { directory, secret, cluster, seed, generation, id, logger } = place
  const { configuration, index, commit, term } = known
  const storage = openStorage(directory, logger)
  try {
    const core = await openOperationsCoreIn(storage, seed, generation)
    const operations = await Operations.open(core)
    const { length, lastTerm } = operations
    await operations.close()
    // Its entry is still to come, or this node has no vote.
    if (index > length || !isVoter(configuration, id)) return
    if (length > commit) throw new Error('that peer is behind')
    const base = { index: length, term: lastTerm, configuration }
    // Without a log it may have voted in this term, and does not know for whom.
    const log = await RaftLog.open({ storage, secret, cluster, base, hardState: { term, votedFor: id } })
    const follows = (await termAt(log, length)) === lastTerm
    const tail = follows ? (await log.entries()).filter((entry) => entry.index > length) : []
    const isTold = follows && membersOf(await newestConfiguration(log)).length > 0
    if (!isTold) await log.write({ snapshot: base, entries: tail })
    await log.close()
  } finally {
    await storage.close()
  }
}
