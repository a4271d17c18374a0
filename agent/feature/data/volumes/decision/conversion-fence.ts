/** Keeps pods off a btrfs volume from the end of its conversion on. Pure. */
import type { VolumeConversion, VolumeSpec, VolumeState } from '../../../../../api/object/volume-kind.ts'

type Claim = VolumeSpec['claim'] | undefined
/** Of the volume's image. */
type Notes = Record<string, unknown>

/** The conversion that is in effect. The image's note counts too, because a restored cluster may have forgotten it. */
export function conversionOf(state: VolumeState, claim: Claim, notes?: Notes): VolumeConversion | undefined {
  return [notes?.conversion as VolumeConversion | undefined, state.conversion].find(
    (one) =>
      one && (one.stage === 'done' || one.epoch === state.epoch) && one.claimUid === (claim?.uid || one.claimUid),
  )
}

export function conversionRefusal(state: VolumeState, claim: Claim, notes?: Notes): string | undefined {
  const conversion = conversionOf(state, claim, notes)
  if (!conversion || state.conversion?.to === conversion.to) return conversion && 'it is being converted to ext4'
  return `it was converted after the restored backup, and its newer data is in ${conversion.to}: see skein volumes list`
}
