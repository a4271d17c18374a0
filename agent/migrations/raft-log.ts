import { isDamagedFile } from '../../mesh/hypercore-store/damage.ts'
import { convertDirectory } from '../../mesh/log/convert-directory.ts'
import { logIdentity } from '../../mesh/node/log-identity.ts'
import type { FileMigration } from './migration.ts'

/** Releases up to 0.6.0 kept the Raft log in Hypercores below feature level 8. Release 0.6.0 opens the converted log at any level. */
export const raftLog: FileMigration = {
  name: 'raft-log',
  async migrateFiles({ directory, nodeKey, keyring, log }): Promise<void> {
    const { secret } = logIdentity(nodeKey, keyring)
    try {
      await convertDirectory({ directory: directory.operationsLog, secret, logger: log })
    } catch (error) {
      // Opening the store meets the same damage, and can repair it from a peer.
      if (!isDamagedFile(error)) throw error
    }
  },
}
