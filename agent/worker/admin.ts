import { isAbsolute } from 'node:path'
import { type AdminHandlers, AdminRefusal } from '../framework/admin-rpc.ts'
import { ImageRemovalError } from './image/listing.ts'
import { ArchiveError } from './oci/archive.ts'
import { runtimeMessage } from './runtime/connection.ts'
import { manifestFor } from './volume/local-path/folder-manifest.ts'
import type { Worker } from './worker.ts'

/** Answers `skein images` and `skein volumes`. */
export function workerAdmin(worker: Worker, nodeName: string): AdminHandlers {
  return {
    /** `{ file }`, an absolute path on this machine: `{ images }`, their names. */
    'images-import': async (request: unknown): Promise<{ images: string[] }> => {
      const { file } = Object(request) as { file?: unknown }
      if (typeof file !== 'string' || !isAbsolute(file)) throw new AdminRefusal('an archive is named by its full path')
      if (!(await Bun.file(file).exists())) throw new AdminRefusal(`${file}: there is no such file`)
      try {
        return { images: await worker.importImages(file) }
      } catch (error) {
        if (error instanceof ArchiveError) throw new AdminRefusal(error.message)
        throw new AdminRefusal(`${file} cannot be imported: ${runtimeMessage(error)}`)
      }
    },
    'images-list': async () => ({ images: await worker.listImages() }),
    /** `{ names, untagged }`: `{ images }`, those that were removed. */
    'images-remove': async (request: unknown) => {
      const { names = [], untagged = false } = Object(request) as { names?: string[]; untagged?: boolean }
      try {
        return { images: await worker.removeImages(names, untagged) }
      } catch (error) {
        if (error instanceof ImageRemovalError) throw new AdminRefusal(`${error.message}; nothing was removed`)
        throw new AdminRefusal(`an image cannot be removed: ${runtimeMessage(error)}`)
      }
    },
    'volumes-list': async () => ({ folders: worker.volumeFolders() }),
    /** `{ folder, pvc }`: a List of a PV and a PVC. */
    'volumes-manifest': async (request: unknown) => {
      const { folder: name, pvc } = Object(request) as { folder?: string; pvc?: string }
      const folder = worker.volumeFolders().find((one) => one.name === name && one.state !== 'missing')
      if (!folder) throw new AdminRefusal(`${name}: this node has no such volume folder; see skein volumes list`)
      if (folder.volume) throw new AdminRefusal(`${name} already belongs to the PV ${folder.volume}`)
      const owner = pvc === undefined ? folder.owner : { ...folder.owner, ...claimNamed(pvc) }
      if (!owner) throw new AdminRefusal(`${name} does not say which PVC had it: name one by --pvc NAMESPACE/NAME`)
      return { apiVersion: 'v1', kind: 'List', items: manifestFor(folder, owner, nodeName) }
    },
  }
}

function claimNamed(text: string): { namespace: string; name: string } {
  const [namespace, name, ...rest] = text.split('/')
  if (!namespace || !name || rest.length > 0) throw new AdminRefusal(`--pvc ${text}: expected NAMESPACE/NAME`)
  return { namespace, name }
}
