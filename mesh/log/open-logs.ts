import type CoreStorage from 'hypercore-storage'
import { emptyConfiguration } from '../raft/configuration.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { Operations } from './operations/operations.ts'
import { openOperationsCoreIn } from './operations/operations-core.ts'
import { RaftLog, termAt } from './raft-log/raft-log.ts'

/** Opens a member's operations, and a Raft log that continues them. */
export async function openLogs(
  storage: CoreStorage,
  options: MemberLogOptions,
): Promise<{ operations: Operations; raftLog: RaftLog }> {
  const { seed, generation, secret, cluster, voters } = options
  const core = await openOperationsCoreIn(storage, seed, generation)
  options.damage?.attach(core)
  const operations = await Operations.open(core, options.knownFeatureLevel)
  const configuration = { voters: [...voters], outgoing: [], learners: [] }
  const base = { index: operations.length, term: operations.lastTerm, configuration }
  const raftLog = await RaftLog.open({ storage, secret, cluster, base })
  // A lagging node may have fetched operations beyond its Raft log, which then restarts after them. The node forgets the voters until
  // the leader reports them, because removed voters could otherwise elect it.
  if ((await termAt(raftLog, operations.length)) !== operations.lastTerm) {
    await raftLog.write({ snapshot: { ...base, configuration: emptyConfiguration }, entries: [] })
  }
  return { operations, raftLog }
}
