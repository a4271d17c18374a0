import { compactStorageLevel, dualStackLevel, keyManagementLevel } from '../../../mesh/log/codec/feature-level.ts'
import type { MemberLog } from '../../../mesh/log/member-log.ts'
import type { Store } from '../../../mesh/store/store.ts'
import { hasIpv6 } from '../../network/address/cluster-ranges.ts'
import type { NodeAssignment } from '../assignment/node-assignment.ts'
import { EncryptionWriter, settingsKey } from './records.ts'

/**
 * Called on a founder before any other write. Enables encryption in a new cluster, and raises a new log to the feature level that
 * its state needs, before a node can join. A new cluster that encrypts also starts with the compact storage format.
 */
export async function writeFirstEntries(
  store: Store,
  log: MemberLog,
  assignment: NodeAssignment,
  encryptsSecrets: boolean,
): Promise<void> {
  const { nodeName, featureLevel = 0 } = assignment
  if (store.revision === 0 && encryptsSecrets)
    await new EncryptionWriter(store, nodeName).put('encrypt Secrets', settingsKey, { completedMs: 0 })
  const settings = await store.get(settingsKey)
  // Also true if the first start was interrupted after that write. An existing cluster raises the level before it encrypts.
  const isNew = settings?.revision === store.revision && Math.max(featureLevel, log.featureLevel) < keyManagementLevel
  const needed = Math.max(
    featureLevel,
    hasIpv6(assignment) ? dualStackLevel : 0,
    settings ? keyManagementLevel : 0,
    isNew ? compactStorageLevel : 0,
  )
  // A founder that does not lead has peers, so the level was raised at an earlier start.
  if (log.featureLevel < needed && log.leadership.role === 'leader') await log.raiseFeatureLevel(needed)
}
