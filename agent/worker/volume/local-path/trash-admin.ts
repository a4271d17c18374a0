import type { Client } from '../../../../api/client/client.ts'
import { type AdminHandler, handle } from '../../../framework/admin-rpc.ts'
import { trashConverted } from './conversion.ts'
import type { NodeTrash } from './node-trash.ts'
import { listTrashCall, purgeTrashedCall, trashConvertedCall, undeleteTrashedCall } from './rpc.ts'
import { undelete } from './undelete.ts'

export function trashAdmin(client: Client, nodeName: string, trashes: NodeTrash): AdminHandler[] {
  return [
    handle(listTrashCall, () => ({ trash: trashes.list() })),
    handle(undeleteTrashedCall, async (request) => {
      const { trash, id } = trashes.locate(request.id)
      return { pvc: await undelete(client, nodeName, trash, { ...request, id }) }
    }),
    handle(purgeTrashedCall, async (request) => {
      const { trash, id } = trashes.locate(request.id)
      await trash.purge(id)
      return { id: request.id }
    }),
    handle(trashConvertedCall, async ({ volume }) => {
      for (const trash of trashes.all) await trashConverted(client, trash, volume)
    }),
  ]
}
