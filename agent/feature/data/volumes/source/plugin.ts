import { withSiteVolumes } from '../../../../control/volume-state/client.ts'
import { releaseForgottenFolders } from '../convert/forgotten.ts'
import { BtrfsConversion, noteConversion, type Readers } from '../convert/from-btrfs.ts'
import { FolderConversion } from '../convert/from-folder.ts'
import type { HeldVolume, HolderContext, StartPlugin, VolumeHooks } from '../holder/plugin.ts'
import type { Fills, ReportProgress } from './fill/fills.ts'
import { temporaryPrefix } from './fill/temporary-snapshot.ts'
import { fillFromBackup } from './from-backup.ts'
import { reconcileSnapshots } from './held-snapshots.ts'
import { fillFromVolume, readVolume, readVolumeCall } from './transfer.ts'

/** Gives new volumes their first content, and keeps the snapshots of users. */
export const startSources: StartPlugin = (context) => {
  // Provided by ./feature.ts. The holder does not know its plug-ins' needs.
  const { fills } = context.node as HolderContext['node'] & { fills: Fills }
  readVolumeCall.serveBytes(context.node.attribution.tunnels(context.peers.tunnels, 'backups'), (source) =>
    readVolume(context, source),
  )
  const readers: Readers = new Map()
  fills.holder = context
  fills.holderStarted.resolve()
  return {
    ...releaseForgottenFolders(context, context.node.localApi.client('system:skein:volume-sources')),
    hold: (held) => hooksOf(context, held, fills, readers),
  }
}

function hooksOf(context: HolderContext, held: HeldVolume, fills: Fills, readers: Readers): VolumeHooks {
  const client = withSiteVolumes(context.node.localApi.client('system:skein:volume-sources'), context.node.siteLogs)
  const progress: ReportProgress = (...step) => fills.report(held.name, ...step)
  const origin = held.volume.spec.source
  const conversion =
    origin?.kind === 'btrfs'
      ? new BtrfsConversion(context, held, client, fills, origin.volume, readers)
      : new FolderConversion(context, held, client, fills)
  const fill = async (signal: AbortSignal): Promise<void> => {
    const { source } = held.volume.spec
    if (!source) return held.image.createData()
    if (source.kind === 'folder' || source.kind === 'btrfs') return conversion.copy(progress, signal)
    if (source.kind !== 'backup') return fillFromVolume(context, held, source, progress, signal)
    if (!(await fillFromBackup(held, source, await fills.restoreBackup.promise, progress, signal))) await fill(signal)
  }
  let isClean = false
  return {
    populate: (signal) =>
      fill(signal).catch((error: Error) => {
        if (!signal.aborted) fills.fail(held.name, error)
        throw error
      }),
    async reconcile() {
      await noteConversion(held)
      await conversion.finish()
      isClean &&= held.image.isMounted
      if (!held.image.isMounted || held.role === 'orphan' || !held.volume.status.populated) return
      for (const { name } of isClean ? [] : await held.image.snapshots()) {
        if (name.startsWith(temporaryPrefix) || name === held.name) await held.image.deleteSnapshot(name)
      }
      isClean = true
      await reconcileSnapshots(held, context.nodeName, client)
    },
    release: async () => readers.get(held.name)?.(),
    stop: () => conversion.stop(),
  }
}
