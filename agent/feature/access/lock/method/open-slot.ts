import type { Slot } from '../state/header.ts'
import { askHolder, type ClusterRequest } from './cluster-client.ts'
import { readKeyFile } from './key-file.ts'
import { askNeighbours } from './neighbour.ts'
import { unsealWithTpm } from './tpm.ts'
import { unwrap } from './wrapping.ts'

/** One attempt to get the disk key from a slot. A boot and a trial both use it. Rejects with the reason. */
export async function openSlot(slot: Slot, request: ClusterRequest): Promise<Buffer> {
  switch (slot.method) {
    case 'neighbour':
      return askNeighbours(request.keys, slot.wrapped)
    case 'cluster':
      return askHolder(slot, request)
    case 'tpm':
      return unsealWithTpm(slot.wrapped, request.signal)
    case 'file': {
      const diskKey = unwrap(await readKeyFile(slot.source!), slot.wrapped)
      if (diskKey === undefined) throw new Error(`${slot.source} holds another key: put the original file back`)
      return diskKey
    }
    default:
      throw new Error('this method needs a newer release')
  }
}
