import { isAbsolute } from 'node:path'
import { type AdminHandler, AdminRefusal, handle } from '../framework/admin-rpc.ts'
import { ImageRemovalError } from './image/listing.ts'
import { ArchiveError } from './oci/archive.ts'
import { importImagesCall, listImagesCall, listVolumesCall, removeImagesCall, volumeManifestCall } from './rpc.ts'
import { runtimeMessage } from './runtime/connection.ts'
import { claimNamed, manifestFor } from './volume/local-path/folder-manifest.ts'
import type { Worker } from './worker.ts'

/** Answers `skein images` and `skein volumes`. */
export function workerAdmin(worker: Worker, nodeName: string): AdminHandler[] {
  return [
    handle(importImagesCall, async ({ file }) => {
      if (!isAbsolute(file)) throw new AdminRefusal('the path of the archive must be absolute')
      if (!(await Bun.file(file).exists())) throw new AdminRefusal(`${file}: there is no such file`)
      try {
        return { images: await worker.withRuntime(() => worker.importImages(file)) }
      } catch (error) {
        if (error instanceof ArchiveError) throw new AdminRefusal(error.message)
        throw new AdminRefusal(`${file} cannot be imported: ${runtimeMessage(error)}`)
      }
    }),
    handle(listImagesCall, async () => ({ images: await worker.withRuntime(() => worker.listImages()) })),
    handle(removeImagesCall, async ({ names = [], untagged = false }) => {
      try {
        return { images: await worker.withRuntime(() => worker.removeImages(names, untagged)) }
      } catch (error) {
        if (error instanceof ImageRemovalError) throw new AdminRefusal(`${error.message}; nothing was removed`)
        throw new AdminRefusal(`an image cannot be removed: ${runtimeMessage(error)}`)
      }
    }),
    handle(listVolumesCall, () => ({ folders: worker.volumeFolders() })),
    handle(volumeManifestCall, ({ folder: name, pvc }) => {
      const folder = worker.volumeFolders().find((one) => one.name === name && one.state !== 'missing')
      if (!folder) throw new AdminRefusal(`${name}: this node has no such volume folder; see skein volumes list`)
      if (folder.volume) throw new AdminRefusal(`${name} already belongs to the PV ${folder.volume}`)
      if (folder.hasPvElsewhere)
        throw new AdminRefusal(
          `the PV ${name} names another node: to use this folder, run skein volumes promote ${name} --to ${nodeName}`,
        )
      const owner = pvc === undefined ? folder.owner : { ...folder.owner, ...claimNamed(pvc) }
      if (!owner) throw new AdminRefusal(`${name} has no record of its PVC: name one with --pvc NAMESPACE/NAME`)
      return { apiVersion: 'v1', kind: 'List', items: manifestFor(folder, owner, nodeName) }
    }),
  ]
}
