import { expect, setDefaultTimeout, test } from 'bun:test'
import type { Member } from '../../decision/failover.ts'
import type { NodeFacts } from '../../decision/node-facts.ts'
import type { HolderReport } from '../../holder/report.ts'
import { brokenMirrors, type Variant } from './broken-mirrors.ts'
import { type Decisions, decisions as real } from './decisions.ts'
import { flawOf, simulateLoss } from './loss-estimate.ts'
import { type Scenario, simulate, simulateSeeds } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

test.each<[Scenario, number, string[]]>([
  ['copied', 100, ['divergence']],
  ['mirrored', 40, ['frozen', 'decline', 'left', 'node removed']],
  ['forced', 20, ['force', 'divergence']],
  ['waived', 20, ['permit used', 'waiver ended', 'wrote without quorum']],
])('the scenario %s is safe under faults, and converges for %d seeds', (scenario, seeds, events) => {
  const counts = simulateSeeds(scenario, seeds)
  for (const name of ['failover', 'handover', 'image deleted', ...events])
    expect(counts[name], name).toBeGreaterThan(seeds / 15)
})

test('a copied volume loses nothing through restores, rollbacks and damage, and converges', () => {
  const counts = simulateSeeds('disasters', 100)
  const events = [
    'cluster restore',
    'waiting',
    'copy promoted',
    'primary confirmed',
    'backup restored',
    'damage found',
    'node removed',
    'automatic failover',
  ]
  for (const name of events) expect([name, (counts[name] ?? 0) > 3]).toEqual([name, true])
})

test('a copy that goes back in time just after it has confirmed a handover does not start on its old data', () => {
  expect(simulate('disasters', 8629).violation).toBeUndefined()
})

test('the estimate of a loss is close to the truth, and needs both measurements of the copy', () => {
  const flawsOf = (seeds: number, distort?: Partial<HolderReport>) =>
    Array.from({ length: seeds }, (_, seed) => flawOf(simulateLoss(seed, distort))?.concat(` with seed ${seed}`) ?? [])
      .flat()
      .join()
  expect(flawsOf(500)).toBe('')
  expect(flawsOf(30, { currentAgoMs: undefined })).toContain('too low')
  expect(flawsOf(30, { primaryQuietMs: undefined })).toContain('too high')
})

const withoutVersions = (report: HolderReport): HolderReport => ({
  ...report,
  newest: report.newest && { epoch: 0, sequence: 0, takenAtMs: report.newest.takenAtMs },
})
const unverified = (report: HolderReport): HolderReport => ({ ...report, isVerifying: false })
/** A failover that is given changed facts. */
const misinformed = (
  member: (one: Member) => Partial<Member>,
  node?: (one: NodeFacts) => Partial<NodeFacts>,
): Partial<Decisions> => ({
  failOver: (set, nodes, nowMs) =>
    real.failOver(
      set.map((one) => ({ ...one, ...member(one) })),
      new Map([...nodes].map(([name, one]) => [name, { ...one, ...node?.(one) }])),
      nowMs,
    ),
})
const unsafe = /two writers|lost write/

/** The number is the first seed that caught it. After a change of the model, the search continues from there. */
test.each<Variant>([
  ...brokenMirrors,
  [
    'a handover that does not wait for the last transfer',
    'copied',
    3,
    unsafe,
    {
      nextMove: (state, ...rest) =>
        real.nextMove(state.handover ? { ...state, handover: { ...state.handover, flushed: true } } : state, ...rest),
    },
  ],
  ['a mount during a handover', 'copied', 3, unsafe, { mountRefusal: () => undefined }],
  [
    'a diverged version that is not kept',
    'copied',
    2,
    /dropped version/,
    { compareVersions: (...args) => ({ remaining: real.compareVersions(...args).remaining }) },
  ],
  ['a copy that accepts any stream', 'copied', 1, /old stream/, { streamRefusal: () => undefined }],
  [
    'versions whose numbers can repeat',
    'disasters',
    946,
    /dropped version/,
    { nextVersion: (head, facts) => real.nextVersion(head, { ...facts, run: '' }) },
  ],
  [
    'a primary that does not wait for absent holders',
    'disasters',
    483,
    /lost write/,
    { chooseAtStart: (evidence, ...rest) => real.chooseAtStart({ ...evidence, isAwaited: () => false }, ...rest) },
  ],
  [
    'a primary that does not compare versions',
    'disasters',
    81,
    /lost write/,
    { chooseAtStart: (evidence, disk) => real.chooseAtStart(evidence, disk, undefined) },
  ],
  ['a copy that trusts its own old disk', 'mild', 3896, /lost write/, { isPrimaryChecked: () => true }],
  [
    'a restore that does not wait for absent holders',
    'disasters',
    79,
    /lost write/,
    { inventoryOf: (evidence) => real.inventoryOf({ ...evidence, isAwaited: () => false }) },
  ],
  [
    'a restore that prefers the backup to a copy',
    'disasters',
    64,
    /lost write/,
    { restoreNeed: (restore) => ({ ...real.restoreNeed(restore), leaves: ({ state }) => state === 'absent' }) },
  ],
  [
    'a holder that retires without a verified successor',
    'disasters',
    835,
    /dropped version/,
    { hasSuccessor: () => true },
  ],
  [
    'a removal without a verified successor',
    'disasters',
    360,
    /dropped version/,
    { inventoryOf: (evidence) => real.inventoryOf({ ...evidence, reports: evidence.reports.map(unverified) }) },
  ],
  [
    'a removal that overlooks diverged versions',
    'disasters',
    43,
    /dropped version/,
    { inventoryOf: (evidence) => real.inventoryOf(evidence).filter(({ kind }) => kind !== 'diverged') },
  ],
  [
    'copies that are ordered by their clocks',
    'disasters',
    788,
    /lost write/,
    {
      promoteSet: (set, nodes) =>
        real.promoteSet(
          set.map((one) => ({ ...one, reports: one.reports.map(withoutVersions) })),
          nodes,
        ),
    },
  ],
  [
    'a primary that waits only for named holders',
    'disasters',
    1764,
    /lost write/,
    { chooseAtStart: (evidence, ...rest) => real.chooseAtStart({ ...evidence, possibleHolders: [] }, ...rest) },
  ],
  [
    'a restore that waits only for named holders',
    'disasters',
    2859,
    /lost write/,
    { inventoryOf: (evidence) => real.inventoryOf({ ...evidence, possibleHolders: [] }) },
  ],
  [
    'a primary that overlooks a forgotten holder',
    'disasters',
    89,
    /lost write/,
    {
      chooseAtStart: (evidence, ...rest) =>
        real.chooseAtStart({ ...evidence, reports: evidence.reports.filter(({ role }) => role !== 'orphan') }, ...rest),
    },
  ],
  [
    'a forgotten holder that stays an orphan',
    'disasters',
    40,
    /no convergence/,
    { withForgottenHolder: () => undefined },
  ],
  [
    'a primary that trusts its own old disk',
    'disasters',
    81,
    /lost write/,
    { chooseAtStart: (evidence, { epoch }, version) => real.chooseAtStart(evidence, { epoch }, version) },
  ],
  [
    'a restored Volume that ignores later epochs',
    'disasters',
    24,
    /no convergence/,
    { withDiskEpoch: () => undefined },
  ],
  [
    'a restore that takes an unread copy for empty',
    'disasters',
    147,
    /lost write/,
    { inventoryOf: (evidence) => real.inventoryOf(evidence).filter(({ state }) => state !== 'unread') },
  ],
  [
    'a damaged successor',
    'disasters',
    215,
    /dropped version/,
    {
      inventoryOf: (evidence) =>
        real.inventoryOf({ ...evidence, reports: evidence.reports.map((one) => ({ ...one, isDamaged: false })) }),
    },
  ],
  [
    'a confirmation that skips no epochs',
    'disasters',
    437,
    /overturned/,
    {
      confirmPrimary: (state) => ({
        ...real.confirmPrimary(state),
        epoch: state.epoch + 1,
        confirmedEpoch: state.epoch + 1,
      }),
    },
  ],
  [
    'a promotion that skips no epochs',
    'disasters',
    885,
    /overturned/,
    {
      promoteSet: (set, nodes) =>
        real.promoteSet(
          set.map((one) => ({ ...one, reports: one.reports.map((report) => ({ ...report, isUnchecked: false })) })),
          nodes,
        ),
    },
  ],
  [
    'a restore that skips no epochs',
    'disasters',
    209,
    /overturned/,
    { refilledState: (node, epoch) => ({ ...real.refilledState(node, epoch), epoch: epoch + 1 }) },
  ],
  [
    'a failover without maxLoss',
    'disasters',
    21,
    /maxLoss|estimate/,
    misinformed(({ spec }) => ({ spec: { ...spec, policy: { ...spec.policy, maxLossSeconds: 1e9 } } })),
  ],
  [
    'a loss that is counted only until the cut',
    'disasters',
    6953,
    /maxLoss|estimate/,
    misinformed(
      () => ({}),
      () => ({ deadForMs: undefined }),
    ),
  ],
  [
    'a failover that trusts the lag of a copy that was away',
    'disasters',
    170,
    /maxLoss|estimate/,
    misinformed(
      () => ({}),
      ({ health }) => (health === 'ready' ? { forMs: 1e9 } : {}),
    ),
  ],
  [
    "a failover that trusts the date of a former primary's version",
    'mild',
    385,
    /maxLoss|estimate/,
    misinformed(({ reports, status: { epoch } }) => ({
      reports: reports.map((one) => ({ ...one, newest: one.newest && { ...one.newest, epoch, isDiverged: false } })),
    })),
  ],
])('the simulator catches %s', (_name, mode, firstSeed, rule, broken) => {
  const isCaught = (seed: number) => rule.test(simulate(mode, seed, broken).violation?.rule ?? '')
  const found = Array.from({ length: 5000 }, (_, index) => firstSeed + index).find(isCaught)
  expect(found).toBeDefined()
  for (const seed of new Set([firstSeed, found!]))
    expect(simulate(mode, seed).violation, `seed ${seed} on the unchanged code`).toBeUndefined()
})
