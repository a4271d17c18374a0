import { lstat, mkdtemp, readdir, rename, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Conversion } from '../convert/conversion.ts'
import { below, readAttributes, writeMetadata } from '../convert/file-metadata.ts'
import type { HeldVolume, HolderContext, StartPlugin, VolumeHooks } from '../holder/plugin.ts'
import type { Fills, ReportProgress } from './fill/fills.ts'
import { temporaryPrefix } from './fill/temporary-snapshot.ts'
import { reconcileSnapshots } from './held-snapshots.ts'
import { fillFromVolume, readVolume, readVolumeCall } from './transfer.ts'

/** Gives new volumes their first content, and keeps the snapshots of users. */
export const startSources: StartPlugin = (context) => {
  // Provided by ./feature.ts. The holder does not know its plug-ins' needs.
  const { fills } = context.node as HolderContext['node'] & { fills: Fills }
  readVolumeCall.serveBytes(context.peers.tunnels, (source) => readVolume(context, source))
  fills.holder = context
  fills.holderStarted.resolve()
  return { hold: (held) => hooksOf(context, held, fills) }
}

function hooksOf(context: HolderContext, held: HeldVolume, fills: Fills): VolumeHooks {
  const client = context.node.localApi.client('system:skein:volume-sources')
  const progress: ReportProgress = (...step) => fills.report(held.name, ...step)
  const conversion = new Conversion(context, held, client, fills)
  const fill = async (signal: AbortSignal): Promise<void> => {
    const { source } = held.volume.spec
    if (!source) return held.image.createData()
    if (source.kind === 'folder') return conversion.copy(progress, signal)
    if (held.volume.status.trashedAt) throw new Error('the PVC was deleted before it had its data')
    if (source.kind !== 'backup') return fillFromVolume(context, held, source, progress, signal)
    const restore = await fills.restoreBackup.promise
    await held.image.createData(async (directory) => {
      const target = await mkdtemp(join(directory, '.restore-'))
      await moveUp(await restore(source, target, progress, signal), target, directory)
    })
  }
  let isClean = false
  return {
    populate: (signal) =>
      fill(signal).catch((error: Error) => {
        fills.fail(held.name, error)
        throw error
      }),
    async reconcile() {
      await conversion.finish()
      isClean &&= held.image.isMounted
      if (!held.image.isMounted || held.role === 'orphan' || !held.volume.status.populated) return
      for (const { name } of isClean ? [] : await held.image.snapshots()) {
        if (name.startsWith(temporaryPrefix) || name === held.name) await held.image.deleteSnapshot(name)
      }
      isClean = true
      await reconcileSnapshots(held, context.nodeName, client)
    },
    stop: () => conversion.stop(),
  }
}

/** restic restores the owner and mode of a volume's top folder only if it creates that folder. */
async function moveUp(folder: string, parent: string, directory: string): Promise<void> {
  const [from, to] = [Buffer.from(folder), Buffer.from(directory)]
  const [stats, attributes] = [await lstat(from, { bigint: true }), readAttributes(from)]
  for (const name of await readdir(from, { encoding: 'buffer' })) await rename(below(from, name), below(to, name))
  for (const empty of [folder, parent]) await rmdir(empty)
  await writeMetadata(to, stats, attributes)
}
