import { readHeader } from '../../../../../../mesh/mirror/service/metadata.ts'
import type { Image } from '../../image/image.ts'
import { drbdNoteOf, readImageState } from '../from-drbd/stored-state.ts'
import { filesIn } from '../side.ts'

/** Whether the closed image of a former mirror is a version of its volume, and not half a resync. */
export async function isCompleteMirror(image: Image): Promise<boolean> {
  const isOnDrbd = drbdNoteOf(image.record).hasMetadata
  const state = await (isOnDrbd ? readImageState(image) : readHeader(filesIn(image.directory).metadata))
  return state?.isConsistent ?? image.record.primaryEpoch !== undefined
}
