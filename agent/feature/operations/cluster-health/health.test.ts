import { expect, test } from 'bun:test'
import storedLedger from '../../../../test/fixtures/alert-ledger-0.4.json'
import { nodeSilent } from '../../../cluster/warnings.ts'
import { type Warning, warningIdOf, warningKey } from '../../../framework/warning.ts'
import { componentStarting } from '../../../framework/warnings.ts'
import { diskSpaceLow, quorumLost, votersUnreachable } from '../../../node/status/warnings.ts'
import { volumeWarnings } from '../../data/volumes/overview/health.ts'
import { volumeCopyStale, volumePrimaryDead, volumeWithoutCopy } from '../../data/volumes/overview/warnings.ts'
import { siteOnBranch } from '../../sites/autonomy/node/warnings.ts'
import { crashLoop, workloadUnavailable } from '../alerts/applications/warnings.ts'
import { groupIncidents } from './incident/group.ts'
import { type ClusterObjects, impactOf } from './incident/impact.ts'
import type { Observation } from './incident/observation.ts'
import { type IncidentRecord, IncidentRecorder, pastIncidents } from './incident/record.ts'
import { clusterHealth } from './summary.ts'
import { healthText, pastText } from './text.ts'

const time = '2027-03-01T02:14:00Z'
const nowMs = Date.parse(time)

const pod = (kind: string, name: string, nodeName: string, metadata = {}, reason?: string) => ({
  metadata: {
    namespace: 'shop',
    labels: { 'pod-template-hash': 'x' },
    ownerReferences: [{ kind, name, controller: true }],
    ...metadata,
  },
  spec: { nodeName },
  status: { conditions: [{ type: 'Ready', status: 'True' }], containerStatuses: [{ state: { waiting: { reason } } }] },
})
const volume = (name: string, primary: string, ...copies: string[]) => ({
  spec: { claim: { namespace: 'shop', name } },
  status: { primary, copies },
})
const objects = {
  pods: [
    pod('StatefulSet', 'db', 'a2'),
    pod('StatefulSet', 'typo', 'a2', {}, 'ImagePullBackOff'),
    pod('ReplicaSet', 'web-x', 'a2', { deletionTimestamp: time }),
    pod('ReplicaSet', 'web-x', 'a1', { creationTimestamp: time }),
  ],
  volumes: [volume('db', 'a2', 'a1'), volume('x', 'a1', 'a2'), volume('y', 'a1', 'a2'), volume('lone', 'o1')],
  persistentVolumes: [],
} as unknown as ClusterObjects

/** A node's site is its name without the last character. The observer reports all warnings. */
function seen(
  warnings: Warning[],
  fields: Partial<Observation> = {},
  names = ['o1', 'a1', 'a2', 'b1', 'b2'],
): Observation {
  const { observer = 'o1' } = fields
  return {
    observer,
    nowMs,
    hasQuorum: true,
    acknowledged: new Set(),
    nodes: names.map((name) => ({
      name,
      site: name.slice(0, -1),
      isVoter: /^(o1|a2|b1)$/.test(name),
      isEdge: false,
      isGone: false,
      verdict: 'dead',
    })),
    symptoms: warnings.map((warning) => ({ id: warningIdOf(warning, observer), warning, nodes: [observer] })),
    uncertain: warnings.flatMap(({ code, subject }) => (code === 'node-silent' ? subject : [])),
    impact: (nodes, options) => impactOf(objects, nodes, options),
    ...fields,
  }
}
const recorded = (one: Observation) => new IncidentRecorder().changes(groupIncidents(one, []), [], one, 0)
const idsOf = (one: Observation, open: IncidentRecord[] = []) =>
  groupIncidents(one, open).map(({ incident }) => incident.id)
const silent = (...names: string[]) => names.map((name) => nodeSilent(name))

const stale = volumeCopyStale('shop/x', 'a2', 'incomplete')
const dead = [
  nodeSilent('a2'),
  votersUnreachable(3, ['a2'], true),
  stale,
  volumePrimaryDead('shop/db', 'a2', true),
  ...['shop/x', 'shop/y'].map((pvc) => volumeWithoutCopy(pvc, 0, 1)),
]
const unrelated = [
  workloadUnavailable({ kind: 'StatefulSet', namespace: 'shop', name: 'typo' }),
  volumeWithoutCopy('shop/lone', 0, 1),
]

test('a dead server is one incident with one remedy', () => {
  const health = clusterHealth('shop', seen(dead, { nowMs: nowMs + 720_000 }), recorded(seen(dead)))
  expect(healthText(health)).toMatchInlineSnapshot(`
    "cluster shop: critical (4/5 nodes up, 2/3 voters up; seen from o1)

    Broken:
    CRITICAL: a2 is down, since 2027-03-01 02:14 UTC (12m) [node-silent a2]
      - the PVC shop/db is unavailable, because its primary a2 is down
      - the StatefulSet shop/db has no ready pod
      - 2 of 3 voters answer here, not a2: one more loss stops all writes
      - 2 PVCs lack a copy: shop/x, shop/y
      - the Deployment shop/web moved to a1
      Evidence: its neighbours get no response from it on the local network
      To do: check its power and its network; start a2, or run skein volumes promote shop/db

    SITE  STATE     UP   NODES
    a     critical  1/2  a2 (dead), a1
    b     healthy   2/2  b1, b2
    o     healthy   1/1  o1"
  `)
})

test('problems with another cause, and older problems, stay separate', () => {
  expect(idsOf(seen([...dead, ...unrelated]), recorded(seen([stale], { nowMs: nowMs - 600_000 })))).toEqual([
    'node-silent a2',
    'workload-unavailable shop/statefulset/typo',
    'volume-copy-stale shop/x@a2 on o1',
    'volume-without-copy shop/lone',
  ])
})

test('in any combination, each warning is in exactly one incident', () => {
  const all = [...dead, ...unrelated, ...silent('a1', 'b1'), diskSpaceLow(0)]
  const open = recorded(seen(dead))
  for (let bits = 0; bits < 2 ** all.length; bits += 3) {
    const one = seen(
      all.filter((_, index) => bits & (1 << index)),
      { hasQuorum: bits % 5 > 0 },
    )
    const listed = groupIncidents(one, open).flatMap(({ incident }) => incident.details.map(warningKey))
    const keys = one.symptoms.map(({ id }) => warningKey(id))
    expect(listed.filter((key) => keys.includes(key)).sort()).toEqual(keys.sort())
  }
})

test('acknowledging a server does not silence an outage', () => {
  const acknowledged = new Set([warningKey(nodeSilent('a2'))])
  expect(idsOf(seen(dead, { acknowledged }))).toEqual(['volume-primary-dead shop/db', 'node-silent a2'])
  expect(clusterHealth('shop', seen(dead.slice(0, 3), { acknowledged }), []).state).toBe('healthy')
})

test('both sides of a cut name the same incident, and it is listed once afterwards', () => {
  const ofSite = [...silent('o1', 'b1', 'b2'), quorumLost(3, ['o1', 'b1']), siteOnBranch('a')]
  const sides = [seen(ofSite, { observer: 'a1', hasQuorum: false }), seen(silent('a1', 'a2'))]
  expect(sides.flatMap((one) => idsOf(one))).toEqual(['site-cut-off a', 'site-cut-off a'])
  const { sites, unknown } = clusterHealth('shop', sides[0]!, [])
  expect(sites.map(({ state }) => state)).toEqual(['cut-off', 'unknown', 'unknown'])
  expect(unknown).toContain('there is no complete report from o1, b1, b2')
  // While the links return one by one, each side still misses a node of the other.
  expect(idsOf(seen([votersUnreachable(3, ['a2'], true)]), recorded(sides[0]!))).toEqual(['site-cut-off a'])
  const ended = [...sides, seen(silent('b2'), { observer: 'a1' })]
    .flatMap(recorded)
    .map((record) => ({ ...record, untilMs: nowMs + 1 }))
  expect(pastIncidents(ended, () => false)).toMatchObject([{ kind: 'site-cut-off' }])
})

test('a server that is down is not recovering when the rest of its site fails too', () => {
  expect(idsOf(seen(silent('a1', 'a2')), recorded(seen(dead)))).toEqual(['site-cut-off a'])
})

test('a node that does not report is not healthy', () => {
  expect(clusterHealth('shop', seen([], { uncertain: ['b2'] }), []).state).toBe('unknown')
})

test('fifty servers, of which half are down, fit on one screen', () => {
  const names = Array.from({ length: 50 }, (_, index) => `shop${index >> 1}${index % 2}`)
  const health = clusterHealth('shop', seen(silent(...names.filter((name) => name.endsWith('1'))), {}, names), [])
  expect(healthText(health).split('\n').length).toBeLessThanOrEqual(31)
  expect(healthText(health)).toContain('and 20 more: see skein health --all')
  expect(healthText(health, true).match(/CRITICAL/g)).toHaveLength(25)
})

test('the records that commit 2f4b8b2d stored are still listed', () => {
  const records = storedLedger.lines.flatMap(({ record }) => record ?? []) as IncidentRecord[]
  expect(
    pastText(
      pastIncidents(records, () => true),
      true,
    ),
  ).toMatch(/2m +critical +n3 is down\n +- the PVC/)
})

test('a removed server is not recovering', () => {
  const after = seen([volumePrimaryDead('shop/db', 'a2', true)], {}, ['o1', 'a1'])
  expect(idsOf(after, recorded(seen(dead)))).toEqual(['volume-primary-dead shop/db'])
})

test('a database without a ready pod is not healthy, and neither is its site', () => {
  const db = { kind: 'StatefulSet', namespace: 'shop', name: 'db' }
  const statesWith = (...warnings: Warning[]) => {
    const outages = [{ warning: workloadUnavailable(db), nodes: ['a2'] }]
    const { state, sites, incidents } = clusterHealth('shop', seen(warnings), [], outages)
    return [incidents.length, state, sites[0]!.state, sites[1]!.state]
  }
  expect(statesWith()).toEqual([1, 'warning', 'warning', 'healthy'])
  expect(statesWith(crashLoop(db, 'db-0', 'db'))).toEqual([1, 'critical', 'critical', 'healthy'])
  expect(statesWith(...dead)).toEqual([1, 'critical', 'critical', 'healthy'])
})

test('a starting node or workload is neither healthy nor an incident', () => {
  const unknown = { state: 'unknown', incidents: [] }
  const booting = seen([componentStarting('runtime')], { uncertain: ['o1'] })
  expect(clusterHealth('c', booting, [])).toMatchObject(unknown)
  expect(clusterHealth('c', booting, recorded(booting)).incidents).toHaveLength(1)
  const warning = workloadUnavailable({ kind: 'Deployment', namespace: 'shop', name: 'web' })
  expect(clusterHealth('c', seen([]), [], [{ warning, nodes: [], isStarting: true }])).toMatchObject(unknown)
})

test("a mirror's pairing error belongs to the incident of its dead peer, and otherwise stands alone", () => {
  const mirrored = { ...volume('x', 'o1'), status: { primary: 'o1', copies: [], mirror: { peer: 'a2' } } }
  const pairing = 'the mirror is not in sync: a2 did not accept a tunnel for volume-mirror in 10000 ms'
  const mirror = { state: 'disconnected', pairingError: pairing } as const
  const idsWith = (error: string, ...down: string[]) => {
    const report = { volume: 'pv', node: 'o1', role: 'primary', epoch: 1, capacityBytes: 1, error, mirror } as const
    return idsOf(seen([...silent(...down), ...volumeWarnings(mirrored as never, [report], () => ({}))]))
  }
  const failed = 'volume-image-failed shop/x on o1'
  expect(idsWith(pairing, 'a2')).toEqual(['node-silent a2'])
  expect(idsWith(pairing)).toEqual([failed])
  expect(idsWith(pairing, 'b2')).toContain(failed)
  expect(idsWith('no room', 'a2')).toContain(failed)
})
