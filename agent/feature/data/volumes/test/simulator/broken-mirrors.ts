/** Each variant lacks one rule of mirror/decisions.ts. The number is a seed that catches it. */
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { OpenMirror, PrimaryStep } from '../../mirror/decisions.ts'
import { type Decisions, decisions as real } from './decisions.ts'
import type { Scenario } from './simulation.ts'

export type Variant = [name: string, scenario: Scenario, seed: number, violates: RegExp, broken: Partial<Decisions>]

type Input = Parameters<Decisions['primaryStep']>

/** `primaryStep` with changed facts. */
const blind = (change: (...input: Input) => Partial<Input>): Partial<Decisions> => ({
  primaryStep: (...input) => real.primaryStep(...(Object.assign([...input], change(...input)) as Input)),
})
const instead = (step: PrimaryStep, isMeant: (...input: Input) => unknown): Partial<Decisions> => ({
  primaryStep: (...input) => (isMeant(...input) ? step : real.primaryStep(...input)),
})
const withHeader = (open: OpenMirror, change: Partial<OpenMirror['header']>): OpenMirror => ({
  ...open,
  header: { ...open.header, ...change },
})
const withCount = (open: OpenMirror, outdatedCount: number): OpenMirror => withHeader(open, { outdatedCount })
const withTermOf = ({ epoch, primary }: VolumeState, seen: VolumeState): VolumeState => ({ ...seen, epoch, primary })

const [unsafe, stuck] = [/two writers|lost write/, /no convergence/]

// biome-ignore format: a table
export const brokenMirrors: Variant[] = [
  ['a store without compare-and-swap', 'mirrored', 7, unsafe, { isSwapAllowed: () => true }],
  ['a primary that ignores a disk error', 'mirrored', 3, stuck,
    blind((state, open) => [state, { ...open, stopReason: undefined }])],
  ['a primary that stays connected to a former standby', 'mirrored', 459, unsafe,
    blind((state, open, note) => [state, open, { ...note, peer: state.mirror?.peer }])],
  ['a primary that stays in its old epoch', 'mirrored', 2, stuck,
    blind((state, open) => [state, withHeader(open, { epoch: state.epoch })])],
  ['a primary that ignores a force', 'forced', 164, stuck,
    blind((state, open, { peer }) => [state, open, { peer }])],
  ['a primary that waits for a removed standby', 'mirrored', 10, stuck,
    instead('wait', ({ mirror, epoch }, open) => !mirror && !open.route && !open.stopReason && open.header.epoch === epoch)],
  ['a primary that fences after its handover is flushed', 'mirrored', 6, /blocked handover/,
    blind((state) => [{ ...state, handover: undefined }])],
  ['a forced primary that does not accept its promotion', 'forced', 227, stuck,
    blind((state) => [{ ...state, promotion: undefined }])],
  ['a primary that is alone beside a current mirror', 'mirrored', 18, stuck,
    instead('wait', (...input) => input[0].mirror?.state === 'current' && input[1].header.isAlone && real.primaryStep(...input) === 'fence')],
  ['a primary that does not compare its count with the fencings', 'mirrored', 29, unsafe,
    blind((state, open) => (open.link === 'in-sync' ? [state, withCount(open, state.mirror?.fencings ?? 0)] : []))],
  ['a mirror that counts as current during its resync', 'mirrored', 1, unsafe,
    blind((state, open) => [state, { ...open, link: open.link === 'resyncing' ? 'in-sync' : open.link }])],
  ['a primary that waits for its standby for ever', 'mirrored', 1, stuck,
    blind((state, open, note) => [state, open, note, false])],
  ['a primary that fences although it is alone', 'mirrored', 1, stuck,
    instead('fence', (...input) => input[1].header.isAlone && real.primaryStep(...input) === 'wait' && !input[0].handover)],
  ['a fencing by a former primary', 'mirrored', 14, unsafe,
    { fence: (stored, seen, count) => real.fence(stored, withTermOf(stored, seen), count) }],
  ['a fencing that leaves the mirror current', 'mirrored', 1, unsafe,
    { fence(stored, seen, count) {
      const next = real.fence(stored, seen, count)
      return next?.mirror ? { ...next, mirror: { ...next.mirror, state: stored.mirror!.state } } : next
    } }],
  ['a fencing that does not change an outdated mirror', 'mirrored', 62, unsafe,
    { fence(stored, seen, count) {
        const next = real.fence(stored, seen, count)
        return next && stored.mirror?.state === 'outdated' && !stored.promotion ? stored : next
      },
      countAfter: ({ mirror }, usedCount) => Math.max(mirror?.fencings ?? 0, usedCount + 1),
      ...blind((state, open) => [state, withCount(open, Math.min(open.header.outdatedCount, state.mirror?.fencings ?? Infinity))]) }],
  ['a fencing that does not accept the promotion', 'mirrored', 1, stuck,
    { fence(stored, seen, count) {
      const next = real.fence(stored, seen, count)
      return next && { ...next, promotion: stored.promotion }
    } }],
  ['a mirror that is never marked as current', 'mirrored', 1, stuck, { markCurrent: () => undefined }],
  ['a late "current" after a change of the standby', 'mirrored', 19, unsafe,
    { markCurrent: (stored, seen) => real.markCurrent(stored, { ...seen, mirror: stored.mirror }) }],
  ['a late "current" after a fencing', 'mirrored', 478, unsafe,
    { markCurrent: (stored, seen) => real.markCurrent(stored, { ...seen, mirror: { ...seen.mirror!, fencings: stored.mirror?.fencings ?? 0 } }) }],
  ['an outdated image that counts as fit', 'mirrored', 240, stuck,
    { isFit: (state, header, note) => real.isFit(state, { ...header, isOutdated: false }, note) }],
  ['an inconsistent image that counts as fit', 'mirrored', 243, stuck,
    { isFit: (state, header, note) => real.isFit(state, { ...header, isConsistent: true }, note) }],
  ['a forced image that counts as unfit', 'forced', 270, stuck, { isFit: (_, header) => real.mayPromote(header) }],
  ['an offer to a connected standby', 'mirrored', 1, stuck,
    { mayOffer: (state, open) => real.mayOffer(state, { ...open, link: 'absent' }) }],
  ['a standby that overwrites what it confirmed alone', 'forced', 16, /dropped version|no convergence/, { hasDiverged: () => false }],
  ['a primary that ignores its permit', 'waived', 1, stuck, blind((state, open, note) => [state, open, { ...note, permit: undefined }])],
  ['a primary that needs no permit', 'waived', 8, unsafe,
    blind((state, open, note) => [state, open, { ...note, permit: { ...open.header, imageId: open.header.peerId, serial: 0, isGiven: true } }])],
  ['a permit that holds for any image of the standby', 'waived', 39, unsafe,
    blind((state, open, note) => [state, withHeader(open, { peerId: note.permit?.imageId ?? '' })])],
  ['a permit that outlasts its epoch', 'waived', 81, unsafe,
    blind((state, open, note) => [state, open, { ...note, permit: note.permit && { ...note.permit, epoch: open.header.epoch } }])],
  ['a promoted standby that forgets its waiver', 'waived', 76, unsafe,
    { isFit: (state, header, note) => real.isFit(state, header, { ...note, waiver: undefined }) }],
  ['a late waiver after its recall', 'waived', 8, unsafe,
    { permitRefusal: (state, open, note, ...rest) => real.permitRefusal(state, open, { ...note, permit: undefined }, ...rest) }],
  ['a recall while the primary is alone', 'waived', 119, unsafe,
    { permitRefusal: (state, open, note, from, notice) => real.permitRefusal(state, open, note, from, { ...notice, isGiven: true }) }],
  ['a waiver that is never recalled', 'waived', 1, stuck, { nextWaiver: (note, isNeeded) => (isNeeded ? real.nextWaiver(note, true) : undefined) }],
]
