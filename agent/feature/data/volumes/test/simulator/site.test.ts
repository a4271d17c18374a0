import { expect, setDefaultTimeout, test } from 'bun:test'
import { siteOwnerOf } from '../../../../../../api/object/volume-kind.ts'
import { withOwner } from '../../../../../control/volume-state/ownership.ts'
import { siteDecisions as real, type SiteDecisions, simulateSite } from './site.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

test('a bound volume has one chain of decisions and one writer, and converges', () => {
  const counts = simulateSite(60)
  for (const event of ['failover on main', 'failover on a branch', 'returned', 'restore', 'fork', 'lost'])
    expect(counts[event]).toBeGreaterThan(3)
})

type Step = SiteDecisions['nextStep']
const afterStep = (
  change: (step: ReturnType<Step>, ...input: Parameters<Step>) => ReturnType<Step>,
): Partial<SiteDecisions> => ({ nextStep: (...input) => change(real.nextStep(...input), ...input) })

test.each<[string, RegExp, Partial<SiteDecisions>]>([
  [
    'a promotion without a fence',
    /two writers/,
    {
      proposalFor: (volume, ...rest) =>
        real.proposalFor({ ...volume, spec: { ...volume.spec, mode: 'mirrored' } }, ...rest),
    },
  ],
  [
    'a fence that is not part of the commit',
    /two writers/,
    {
      proposalFor(...input) {
        const changes = real.proposalFor(...input)
        return typeof changes === 'string' ? changes : changes.slice(0, 1)
      },
    },
  ],
  ['a fence that does not wait for the guard', /two writers/, { fencedAfterMs: 2000 }],
  [
    'a decision from an outdated copy',
    /lost write/,
    {
      proposalFor: (volume, record, fences) =>
        real.proposalFor(withOwner(volume, { ...siteOwnerOf(volume)!, version: record?.version ?? 0 }), record, fences),
    },
  ],
  ['a transfer from an outdated replica of the log', /lost write/, { readsWithQuorum: false }],
  [
    'a return to main that leaves the record open',
    /lost write/,
    afterStep((step, volume, _log, record, { boundSite }) =>
      record && !boundSite && siteOwnerOf(volume) ? { main: withOwner(volume, undefined) } : step,
    ),
  ],
  [
    'a return to main that deletes the record',
    /lost write/,
    afterStep((step, volume, _log, record) =>
      record?.value.returnedAfter && !siteOwnerOf(volume) ? { log: { ...record, value: null } } : step,
    ),
  ],
  [
    'an import before main has closed its status',
    /lost write/,
    {
      nextStep: (volume, log, record, placing) =>
        real.nextStep(record ? volume : withOwner(volume, { ...log, version: 0 }), log, record, placing),
    },
  ],
  [
    'a log that ignores a later epoch on main',
    /no convergence/,
    afterStep((step, volume, _log, record) =>
      record && !record.value.returnedAfter && volume.status.epoch > record.value.status.epoch ? undefined : step,
    ),
  ],
  ['a lost site whose epochs are not skipped', /lost site/, { reclaimed: (volume) => withOwner(volume, undefined) }],
  ['a fork that ignores the epochs on disks', /later epoch/, { withDiskEpoch: () => undefined }],
])('the simulator catches %s', (_name, rule, broken) => {
  let seed = 0
  expect(() => {
    while (seed < 3000) simulateSite(1, broken, ++seed)
  }).toThrow(rule)
  // The unchanged code must pass the same seed.
  simulateSite(1, {}, seed)
})
