import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { VolumeFolder } from '../../../worker/volume/local-path/folder-report.ts'
import type { TrashedVolume, VolumeOrigin } from '../../../worker/volume/local-path/trash-policy.ts'
import type { UndeleteRequest } from '../../../worker/volume/local-path/undelete.ts'

export const listCall = new PeerCall<object, { folders: VolumeFolder[]; trash: TrashedVolume[] }>(
  'volumes-list',
  10_000,
)
export const undeleteCall = new PeerCall<UndeleteRequest, { pvc: string }>('volumes-undelete', 30_000)
export const takeOutCall = new PeerCall<{ id: string; isDryRun: boolean }, { origin: VolumeOrigin; directory: string }>(
  'volumes-take-out',
  30_000,
)
/** The response comes when the files are deleted. */
export const purgeCall = new PeerCall<{ id: string }, { id: string }>('volumes-purge', 600_000)
/** Bytes by the name of a `local-path` folder. */
export const folderUsageCall = new PeerCall<object, Record<string, number | undefined>>('volumes-folder-usage', 10_000)
