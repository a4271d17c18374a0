import { knownFeatureLevel } from '../../../mesh/log/codec/feature-level.ts'
import type { MemberLog } from '../../../mesh/log/member-log.ts'
import type { Store } from '../../../mesh/store/store.ts'
import type { NodeAssignment } from '../assignment/node-assignment.ts'
import { EncryptionWriter, settingsKey } from './records.ts'

/**
 * Called on a founder before any other write, and before a node can join. A new cluster gets this release's feature level and
 * encrypts Secrets. The new log of a restored cluster gets the level of its state.
 */
export async function writeFirstEntries(store: Store, log: MemberLog, assignment: NodeAssignment): Promise<void> {
  const { nodeName, featureLevel = 0 } = assignment
  if (store.revision === 0)
    await new EncryptionWriter(store, nodeName).put('encrypt Secrets', settingsKey, { completedMs: 0 })
  // Also true if the first start was interrupted after that write.
  const isNew = store.revision === 1 && (await store.get(settingsKey)) !== undefined
  const needed = isNew ? knownFeatureLevel : featureLevel
  // A founder that does not lead has peers, so the level was raised at an earlier start.
  if (log.featureLevel < needed && log.leadership.role === 'leader') await log.raiseFeatureLevel(needed)
}
