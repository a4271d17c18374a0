import type { OpenCluster } from '../../../cluster/cluster.ts'
import { type AdminHandler, AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { encryptedSnapshot, type SnapshotSources, snapshotImage } from './archive/snapshot.ts'
import { saveSnapshotCall } from './rpc.ts'

type Needs = Required<Omit<SnapshotSources, 'store'>> & { cluster: OpenCluster }

/** Serves `skein backup save`. */
export function snapshotHandlers(sources: SnapshotSources): AdminHandler[] {
  return [
    handle(saveSnapshotCall, async function* ({ plain = false }) {
      if (!plain && sources.liveKeyring.current.recoveryPublicKey === undefined) {
        throw new AdminRefusal(
          'this cluster was created without a recovery key: pass --plain to write an unencrypted backup, and keep the file secret',
        )
      }
      yield* plain ? snapshotImage(sources) : encryptedSnapshot(sources)
    }),
  ]
}

export async function start(node: Needs): Promise<Started> {
  return { admin: snapshotHandlers({ ...node, store: node.cluster.store }) }
}
