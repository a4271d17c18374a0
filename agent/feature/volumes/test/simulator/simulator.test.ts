import { expect, setDefaultTimeout, test } from 'bun:test'
import type { VolumeMode } from '../../../../../api/object/volume-kind.ts'
import { type Decisions, decisions as real } from './decisions.ts'
import { simulate, simulateSeeds } from './simulation.ts'

setDefaultTimeout(300_000)

test.each<[VolumeMode, string]>([
  ['copied', 'divergence'],
  ['mirrored', 'frozen'],
])('a %s volume is safe under faults, and converges', (mode, event) => {
  const counts = simulateSeeds(mode, 100)
  for (const name of ['failover', 'handover', 'image deleted', event]) expect(counts[name]).toBeGreaterThan(10)
})

const unsafe = /two writers|lost write/

test.each<[string, VolumeMode, RegExp, Partial<Decisions>]>([
  [
    'a primary that resumes without fencing',
    'mirrored',
    unsafe,
    { primaryStep: (state, device, note) => (device.isFrozen ? 'resume' : real.primaryStep(state, device, note)) },
  ],
  ['a store without compare-and-swap', 'mirrored', unsafe, { isSwapAllowed: () => true }],
  ['a mirror that is never marked as current', 'mirrored', /no convergence/, { markCurrent: () => undefined }],
  [
    'a handover that does not wait for the last transfer',
    'copied',
    unsafe,
    {
      nextMove: (state, ...rest) =>
        real.nextMove(state.handover ? { ...state, handover: { ...state.handover, flushed: true } } : state, ...rest),
    },
  ],
  ['a mount during a handover', 'copied', unsafe, { mountRefusal: () => undefined }],
  [
    'a diverged version that is not kept',
    'copied',
    /dropped version/,
    { compareVersions: (...args) => ({ remaining: real.compareVersions(...args).remaining }) },
  ],
  ['a copy that accepts any stream', 'copied', /old stream/, { streamRefusal: () => undefined }],
])('the simulator catches %s', (_name, mode, rule, broken) => {
  const isCaught = (seed: number) => rule.test(simulate(mode, seed, broken).violation?.rule ?? '')
  expect(Array.from({ length: 500 }, (_, index) => index + 1).some(isCaught)).toBe(true)
})
