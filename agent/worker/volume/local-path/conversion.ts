/** The worker's part in converting a local-path volume to another class. */
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import { volumeDriver } from '../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { readOwner } from './folder-owner.ts'
import type { VolumeTrash } from './trash.ts'
import { originOf } from './volume-origin.ts'

/** No pod can mount a folder while this file exists. A file also holds after a reboot without quorum. */
export const fenceOf = (folder: string): string => join(dirname(folder), `.converting-${basename(folder)}`)

/**
 * Moves the folder of a converted PV to the trash. It gets another name and no UIDs, so that it can be undeleted beside
 * the PV, and no undo mistakes it for the PVC's current data.
 */
export async function trashConverted(client: Client, trash: VolumeTrash, name: string): Promise<void> {
  const volume = await client.resource(persistentvolumes).get(name)
  if (volume.spec?.csi?.driver !== volumeDriver) throw new AdminRefusal(`the PV ${name} has not been converted`)
  const folder = join(trash.directory, name)
  const renamed = `${folder}-local`
  if (existsSync(folder)) await rename(folder, renamed)
  if (!existsSync(renamed)) return
  const { owner, namespaceUid } = await originOf(client, volume)
  const storageClassName = readOwner(renamed)?.storageClassName
  await trash.add({ volume: basename(renamed), owner: owner && { ...owner, storageClassName }, namespaceUid })
}
