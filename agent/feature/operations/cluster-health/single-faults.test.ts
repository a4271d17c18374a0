import { expect, test } from 'bun:test'
import { nodeSilent } from '../../../cluster/warnings.ts'
import { type Warning, warningIdOf, warningKey } from '../../../framework/warning.ts'
import { featureFailed } from '../../../framework/warnings.ts'
import { nodeWithoutRuntime } from '../../../node/repair/warnings.ts'
import { clockSkew, cpuStarved, diskSpaceLow, linkUnstable, storeFailing } from '../../../node/status/warnings.ts'
import { podsCannotStart } from '../../../worker/runtime/warnings.ts'
import { snapshotUploadFailed } from '../../data/backup/scheduled/warnings.ts'
import { volumeBackupFailed } from '../../data/backup/volume/model/warnings.ts'
import { fileSystemReadOnly } from '../../data/disk-health/warnings.ts'
import { volumeCopyStale, volumeNearlyFull, volumePrimaryDead } from '../../data/volumes/overview/warnings.ts'
import { fullnessOf } from '../../data/volumes/shared/fullness.ts'
import { guardUnreachable } from '../../sites/fencing/grants/warnings.ts'
import { guardFailing, podsFenced } from '../../sites/fencing/warnings.ts'
import { serverYielded } from '../../sites/fencing/yield/warnings.ts'
import { siteLogFailing, siteLogNoQuorum } from '../../sites/site-log/warnings.ts'
import { witnessUnusable } from '../../sites/witness/warnings.ts'
import { crashLoop, withDiagnosis, workloadUnavailable } from '../alerts/applications/warnings.ts'
import { groupIncidents } from './incident/group.ts'
import type { Observation } from './incident/observation.ts'
import { withOutages } from './incident/outages.ts'
import { type IncidentRecord, IncidentRecorder } from './incident/record.ts'

type Reports = Record<string, Warning[]>

/** A node's site is its first letter. The primary of shop/db is on a2. */
function seen(reports: Reports, fields: Partial<Observation> = {}): Observation {
  return {
    observer: 'o1',
    nowMs: 1e9,
    hasQuorum: true,
    acknowledged: new Set(),
    uncertain: [],
    nodes: ['o1', 'a1', 'a2', 'b1', 'b2'].map((name) => ({
      name,
      site: name[0],
      isVoter: true,
      isEdge: false,
      isGone: false,
    })),
    symptoms: Object.entries(reports).flatMap(([node, warnings]) =>
      warnings.map((warning) => ({ id: warningIdOf(warning, node), warning, nodes: [node] })),
    ),
    impact: (nodes) => ({ facts: [], volumeWarnings: new Set(nodes.includes('a2') ? ['volume-primary shop/db'] : []) }),
    ...fields,
  }
}
const incidentsOf = (one: Observation, open: IncidentRecord[] = []) =>
  groupIncidents(one, open).map(({ incident }) => incident)
const idsOf = (one: Observation, open?: IncidentRecord[]) => incidentsOf(one, open).map(({ id }) => id)
const recorded = (one: Observation) => new IncidentRecorder().changes(groupIncidents(one, []), [], one, 0)

const db = { kind: 'StatefulSet', namespace: 'shop', name: 'db' }
const fenced = podsFenced(['shop/db-0'], true)
const noGuard = (node: string) => guardUnreachable([node], 1, 'grants')
const primaryDead = volumePrimaryDead('shop/db', 'a2', true, 'due')
const yielded = serverYielded('a2', 'EIO')
const fullPvc = { because: 'its PVC db is full', remedy: 'enlarge it', fullPvc: 'shop/db' }
const dead: Reports = { o1: [nodeSilent('a2'), primaryDead], a1: [siteLogNoQuorum('a'), fenced] }

const faults: Record<string, Reports> = {
  'node-silent a2': dead,
  'fencing-guard-failing on a2': { a1: [noGuard('a2')], a2: [fenced, guardFailing('it hangs')] },
  'fencing-guard-unreachable on a1': { a1: [noGuard('a2')], a2: [noGuard('a1'), fenced] },
  'disk-space-low on a2': { o1: [yielded], a2: [storeFailing(), siteLogFailing('ENOSPC'), diskSpaceLow(0)] },
  'filesystem-read-only /data on a2': { o1: [primaryDead, yielded], a2: [storeFailing(), fileSystemReadOnly('/data')] },
  'feature-failed runtime on a2': { o1: [nodeWithoutRuntime('a2', 'x')], a2: [featureFailed('runtime', 'x', [])] },
  'pods-cannot-start on a2': { o1: [yielded], a2: [podsCannotStart('no address is free')] },
  'witness-unusable w on a1': { a1: [witnessUnusable('w', 'x')], a2: [witnessUnusable('w', 'x')] },
  'snapshot-upload-failed s3 on o1': {
    o1: [snapshotUploadFailed('s3', 'x')],
    a2: [snapshotUploadFailed('s3', 'x'), volumeBackupFailed('shop/db', 'x')],
  },
  'clock-skew on a2': { a2: [clockSkew(1e6)] },
  'cpu-starved on a2': { o1: [linkUnstable('a2', 9)], a2: [linkUnstable('o1', 9), cpuStarved()] },
  'workload-crash-loop shop/statefulset/db': { o1: [workloadUnavailable(db), crashLoop(db, 'db-0', 'db')] },
  'volume-nearly-full shop/db on a2': {
    o1: [workloadUnavailable(db, fullPvc), withDiagnosis(crashLoop(db, 'db-0', 'db'), fullPvc)],
    a2: [volumeNearlyFull('shop/db', fullnessOf(2 ** 30, 2 ** 30)!)],
  },
}

test.each(Object.entries(faults))('%s is one incident, which hides no other fault', (id, reports) => {
  expect(idsOf(seen(reports))).toEqual([id])
  const ofLaterRelease = { ...fenced, code: 'new' }
  const others: [string, Warning][] = [
    ['b1', fenced],
    ['b1', storeFailing()],
    ['b1', noGuard('b2')],
    ['a2', nodeWithoutRuntime('b1', 'x')],
    ['a2', ofLaterRelease],
    ['a2', workloadUnavailable({ ...db, name: 'other' })],
  ]
  for (const [node, other] of others)
    expect(idsOf(seen({ ...reports, [node]: [...(reports[node] ?? []), other] }))).toHaveLength(2)
})

test('without site quorum, the remedy is a takeover and not to wait for the failover', () => {
  const { remedy } = incidentsOf(seen(dead))[0]!
  expect(remedy).toContain('certainly off, run skein site takeover')
  expect(remedy).not.toContain('wait a minute')
})

test("a cut does not hide the takeover that a neighbour's death needs", () => {
  const a1 = [...['o1', 'b1', 'b2', 'a2'].map((name) => nodeSilent(name)), siteLogNoQuorum('a'), fenced]
  const sightings = [{ node: 'a2', by: 'a1', sign: 'none' } as const]
  expect(incidentsOf(seen({ a1 }, { observer: 'a1', hasQuorum: false, sightings }))).toMatchObject([
    { id: 'site-cut-off a' },
    { id: 'node-silent a2', remedy: expect.stringContaining('certainly off, run skein site takeover') },
  ])
})

test('a fault explains nothing that is older, and nothing at all once it is acknowledged', () => {
  const disk = fileSystemReadOnly('/data')
  const reports = { a2: [disk, storeFailing()] }
  expect(idsOf(seen(reports), recorded(seen({ a2: [storeFailing()] }, { nowMs: 0 })))).toHaveLength(2)
  expect(idsOf(seen(reports, { acknowledged: new Set([warningKey(warningIdOf(disk, 'a2'))]) }))).toHaveLength(2)
})

test('a server that returns with a fault is not recovering', () => {
  expect(idsOf(seen({ o1: [yielded] }), recorded(seen(dead)))).toEqual(['server-yielded a2'])
})

test('a node that only the cut-off side missed is not recovering', () => {
  const ofShop = recorded(seen({ a2: [nodeSilent('o1')] }, { observer: 'a2', hasQuorum: false }))
  const down = workloadUnavailable(db)
  const impact = () => ({ facts: [down], volumeWarnings: new Set<string>() })
  expect(idsOf(seen({ o1: [down] }, { impact }), ofShop)).toEqual(['workload-unavailable shop/statefulset/db'])
  const after = seen({ b1: [volumeCopyStale('shop/x', 'o1', 'incomplete')] })
  expect(idsOf(after, [...ofShop, ...recorded(seen(dead))])).not.toContain('node-silent o1')
})

test('a workload that fails during another incident is shown', () => {
  const withOutage = (node: string, isOwnFault = false) =>
    withOutages(incidentsOf(seen(dead)), [{ warning: workloadUnavailable(db), nodes: [node], isOwnFault }], seen(dead))
  expect(withOutage('b1')).toHaveLength(2)
  expect(withOutage('a1', true)).toHaveLength(2)
  expect(withOutage('a1').map(({ consequences }) => consequences.at(-1))).toEqual([
    'possibly related: the StatefulSet shop/db has no ready pod',
  ])
})

test('an application that is down ranks above everything that only makes a failure more costly', () => {
  const now = seen({ o1: [nodeSilent('a2')], a1: [witnessUnusable('w', 'x')] })
  const down = { warning: workloadUnavailable(db), nodes: ['b1'] }
  expect(withOutages(incidentsOf(now), [down], now).map(({ code }) => code)).toEqual([
    'workload-unavailable',
    'node-silent',
    'witness-unusable',
  ])
})
