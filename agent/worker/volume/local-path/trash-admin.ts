import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import { persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import { type AdminHandler, handle } from '../../../framework/admin-rpc.ts'
import { trashConverted } from './conversion.ts'
import type { NodeTrash } from './node-trash.ts'
import {
  listTrashCall,
  purgeTrashedCall,
  takeOutTrashedCall,
  trashConvertedCall,
  trashReplacedCall,
  undeleteTrashedCall,
} from './rpc.ts'
import { undelete } from './undelete.ts'
import { originOf } from './volume-origin.ts'

export function trashAdmin(client: Client, nodeName: string, trashes: NodeTrash): AdminHandler[] {
  return [
    handle(listTrashCall, () => ({ trash: trashes.list() })),
    handle(undeleteTrashedCall, async (request) => {
      const { trash, id } = trashes.locate(request.id)
      return { pvc: await undelete(client, nodeName, trash, { ...request, id }) }
    }),
    handle(takeOutTrashedCall, async (request) => {
      const { trash, id } = trashes.locate(request.id)
      const origin = trash.get(id)
      if (!request.isDryRun) await trash.takeOut(id)
      return { origin, directory: trash.directory }
    }),
    handle(purgeTrashedCall, async (request) => {
      const { trash, id } = trashes.locate(request.id)
      await trash.purge(id)
      return { id: request.id }
    }),
    handle(trashConvertedCall, async ({ volume }) => {
      for (const trash of trashes.all) await trashConverted(client, trash, volume)
    }),
    handle(trashReplacedCall, async ({ volume, folder }) => {
      // Without the UIDs of the PV and the PVC, no undo mistakes it for their current data.
      const { owner, namespaceUid } = await originOf(client, await client.resource(persistentvolumes).get(volume))
      const trash = trashes.all.find(({ directory }) => existsSync(join(directory, folder)))
      await trash?.add({ volume: folder, owner, namespaceUid })
    }),
  ]
}
