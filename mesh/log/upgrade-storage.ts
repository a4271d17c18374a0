import { compactStorageLevel } from './codec/feature-level.ts'
import type { Operations } from './operations/operations.ts'
import type { RaftLog } from './raft-log/raft-log.ts'

/** Switches this node's files to the compact format as soon as its operations have reached that feature level. */
export function upgradeStorageWhenDue(operations: Operations, raftLog: RaftLog, failed: (error: Error) => void): void {
  const check = (): void => {
    if (operations.featureLevel < compactStorageLevel) return
    stopWatching()
    raftLog.upgrade().catch(failed)
  }
  const stopWatching = operations.onAppend(check)
  check()
}
