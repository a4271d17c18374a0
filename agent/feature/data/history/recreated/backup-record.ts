import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { lastVolumeOf } from '../model/folder-node.ts'
import type { HistorySources } from '../model/query-context.ts'

const isRecord = ([name]: [string, string]): boolean => name.startsWith('skein.local/last-backup')

/** An undeleted volume gets a new PV and a new PVC under their former names. Its backups are still those of the former PV. */
export async function restoreBackupRecord({ store, decrypt }: HistorySources, volume: PersistentVolume): Promise<void> {
  const { metadata = {}, spec } = volume
  if (Object.entries(metadata.annotations ?? {}).some(isRecord)) return
  const former = await lastVolumeOf(store.past.decryptedBy(decrypt), store.revision, {
    spec: { volumeName: metadata.name },
  })
  const [was, is] = [former?.spec?.claimRef, spec?.claimRef]
  if (!was || was.namespace !== is?.namespace || was.name !== is?.name || was.uid === is?.uid) return
  const record = Object.entries(former!.metadata?.annotations ?? {}).filter(isRecord)
  metadata.annotations = { ...metadata.annotations, ...Object.fromEntries(record) }
}
