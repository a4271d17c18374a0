/** A Volume records each loss in the write that causes it, and keeps the record until it is acknowledged. Pure. */
import type { LostWrites, ReplicatedVolume, VolumeState } from '../../../../../api/object/volume-kind.ts'

/** For each volume. */
const maxLostWrites = 8

/** The node's own writes reach the API's validation without being serialized, and undefined is no valid value there. */
const withoutUnknown = (loss: LostWrites): LostWrites =>
  Object.fromEntries(Object.entries(loss).filter(([, value]) => value !== undefined)) as unknown as LostWrites

/** In a full list, the oldest entry grows to cover the second. */
export function withLoss(state: VolumeState, loss: Omit<LostWrites, 'epoch'>): VolumeState {
  const all = [...(state.lostWrites ?? []), withoutUnknown({ epoch: state.epoch, ...loss })]
  const [first, second, ...rest] = all
  if (!first || !second || all.length <= maxLostWrites) return { ...state, lostWrites: all }
  const seconds =
    first.seconds === undefined || second.seconds === undefined ? undefined : first.seconds + second.seconds
  const since = first.since && second.since && [first.since, second.since].sort()[0]
  return { ...state, lostWrites: [withoutUnknown({ ...first, since, until: second.until, seconds }), ...rest] }
}

/**
 * An acknowledgement must never cover another loss. The PVC and the epoch do not ensure that: a retained volume shares its PVC's name
 * with its successor, and a restored cluster can repeat an epoch.
 */
export function lossWarningId(
  { metadata, spec: { claim } }: ReplicatedVolume,
  { epoch, until }: LostWrites,
): { code: string; subject: string } {
  const digest = Bun.hash.crc32(`${metadata?.name} ${epoch} ${until}`).toString(16)
  return { code: 'volume-writes-lost', subject: `${claim.namespace}/${claim.name}@${digest}` }
}
