import type { Client } from '../../../../api/client/client.ts'
import { type AdminHandler, handle } from '../../../framework/admin-rpc.ts'
import { trashConverted } from './conversion.ts'
import { listTrashCall, purgeTrashedCall, trashConvertedCall, undeleteTrashedCall } from './rpc.ts'
import type { VolumeTrash } from './trash.ts'
import { undelete } from './undelete.ts'

export function trashAdmin(client: Client, nodeName: string, trash: VolumeTrash): AdminHandler[] {
  return [
    handle(listTrashCall, () => ({ trash: trash.list() })),
    handle(undeleteTrashedCall, async (request) => ({ pvc: await undelete(client, nodeName, trash, request) })),
    handle(purgeTrashedCall, ({ id }) => trash.purge(id).then(() => ({ id }))),
    handle(trashConvertedCall, ({ volume }) => trashConverted(client, trash, volume)),
  ]
}
