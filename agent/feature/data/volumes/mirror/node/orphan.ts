import { readHeader } from '../../../../../../mesh/mirror/service/metadata.ts'
import type { Image } from '../../image/image.ts'
import { filesOf } from '../../image/image-file.ts'
import { drbdNoteOf, readImageState } from '../from-drbd/stored-state.ts'

/** Whether the closed image of a former mirror is a version of its volume, and not half a resync. */
export async function isCompleteMirror(image: Image): Promise<boolean> {
  const isOnDrbd = drbdNoteOf(image.record).hasMetadata
  const state = await (isOnDrbd ? readImageState(image) : readHeader(filesOf(image).metadata))
  return state?.isConsistent ?? image.record.primaryEpoch !== undefined
}
