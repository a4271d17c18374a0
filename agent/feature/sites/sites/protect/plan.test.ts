import { expect, test } from 'bun:test'
import { autonomyLabel, siteLabel } from '../../../../../api/object/site.ts'
import type { SiteSpec } from '../../../../../api/object/site-kind.ts'
import { volumeSupportAnnotation } from '../../../../../api/object/volume-kind.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { volumeFor } from '../../../../worker/volume/local-path/provisioner.ts'
import { builtInClasses } from '../../../data/volumes/control/classes.ts'
import type { ClusterFacts, Storage } from '../check/facts.ts'
import { checkSite } from '../check/report.ts'
import { reportText } from '../check/text.ts'
import { GapHistory } from '../standby/gap-history.ts'
import { summarize } from '../summary.ts'
import { remainderOf } from './outcome.ts'
import { planProtection, siteFor } from './plan.ts'

const node = (name: string, site = 'shop', modes = ['copied', 'mirrored'], gibibytes = 15): Node => ({
  metadata: {
    name,
    labels: { [siteLabel]: site, 'kubernetes.io/hostname': name },
    annotations: { [volumeSupportAnnotation]: JSON.stringify({ modes, freeBytes: gibibytes * 2 ** 30 }) },
  },
  status: {
    conditions: [{ type: 'Ready', status: 'True' }],
    addresses: [{ type: 'InternalIP', address: `192.168.2.${name.charCodeAt(0)}` }],
    allocatable: { pods: '10' },
    images: [{ names: ['db'] }],
  },
})
const [a, b, office] = [node('a'), node('b'), node('o', 'office')]
const withoutFuse = [...['a', 'b'].map((name) => node(name, 'shop', ['copied'])), office]
const database: Pod = {
  metadata: {
    name: 'db-0',
    namespace: 'app',
    uid: '1',
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }],
  },
  spec: {
    nodeName: 'b',
    containers: [{ name: 'db', image: 'db' }],
    volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }],
  },
}
function folder(name: string, host = 'b'): [string, Storage] {
  const claim = {
    metadata: { name, namespace: 'app', uid: name },
    spec: { volumeName: `pvc-${name}`, resources: { requests: { storage: '8Gi' } } },
  }
  return [`app/${name}`, { claim, bound: volumeFor(claim, host, '/data', 'Delete') }]
}
const before: ClusterFacts = {
  nodes: [a, b, office],
  namespaces: new Map([['app', { metadata: { labels: { [autonomyLabel]: 'site' } } }]]),
  pods: [database],
  replicaSets: new Map(),
  slices: [],
  webhooks: [],
  voters: ['o'],
  failover: { isEnabled: true, loneNodeTolerationMs: 0 },
  storage: new Map([folder('data')]),
  cronJobs: [],
  leases: [],
  services: [],
  siteSpecs: new Map(),
  siteLogs: new Map(),
  nowMs: 1e12,
}
const protectedClass = builtInClasses.at(-1)!
const lossyClass = { ...protectedClass, metadata: { name: 'lossy' } }
function plan(changes: Partial<ClusterFacts> = {}, storageClass = protectedClass) {
  const facts = { ...before, ...changes }
  return planProtection('app', siteFor('app', undefined, facts), storageClass, facts)
}
const check = (facts: ClusterFacts) => checkSite(summarize(facts.nodes, [], facts.voters).at(-1)!, facts)
/** For a cut, each node's death, and each death during a cut: `-`, SECONDS/LOSS, or the code of a stop. */
const outcomes = (facts: ClusterFacts): string =>
  check(facts)
    .predictions.map(({ code, seconds, lossSeconds }) => code ?? (seconds ? `${seconds}/${lossSeconds}` : '-'))
    .join(' ')
const withSpec = (spec: SiteSpec) => ({ siteSpecs: new Map([['shop', spec]]) })
const witness = (host: string) => withSpec({ witness: `${'0'.repeat(64)}@${host}:1` })
const running = (...voters: string[]) => ({
  siteLogs: new Map([['shop', { voters, leader: 'a', arbiter: 'cluster' }]]),
})

test.each<[string, Partial<ClusterFacts>, string]>([
  ['the default third vote', {}, '- - 35/10 - no-third-vote'],
  ['the router', withSpec({ tieBreaker: 'router' }), '- - 45/10 - 45/10'],
  ['a local witness', witness('192.168.2.9'), '- - 35/10 - 35/10'],
  ['a remote witness', witness('192.168.1.9'), '- - 35/10 - no-third-vote'],
  ['a witness on the standby', witness('192.168.2.97'), '- no-third-vote 35/10 no-third-vote 35/10'],
  ['a third server', { nodes: [a, b, node('c'), office] }, '- - 45/10 - - 45/10 -'],
  ['a cluster of two', { nodes: [a, b], voters: ['b'] }, '- - no-third-vote - no-third-vote'],
  [
    'a cluster of two and a witness',
    { nodes: [a, b], voters: ['a', 'b'], ...witness('192.168.2.9') },
    '- - 35/10 - 35/10',
  ],
])('the cost of each failure for a copy with automatic failover, and %s', (_name, changes, expected) => {
  expect(outcomes(plan(changes, lossyClass).after)).toBe(expected)
})

test('the cost of each failure for a protected volume', () => {
  expect(outcomes(plan().after)).toBe('- 20/0 23/0 20/0 no-third-vote')
  expect(outcomes(plan(witness('192.168.2.9')).after)).toBe('- 20/0 23/0 20/0 23/0')
  expect(outcomes(plan({ nodes: [a, b], voters: ['a'] }).after)).toBe('- 20/0 no-third-vote 20/0 no-third-vote')
  expect(outcomes(plan(witness('192.168.2.97')).after)).toBe('- no-third-vote 23/0 no-third-vote 23/0')
})

test('without a mirror, a protected volume is not called protected, but its server may still reboot', () => {
  const shop = { ...plan({ nodes: withoutFuse }).after, ...running('a', 'b') }
  expect(outcomes(shop)).toBe('- - no-mirror - no-third-vote')
  expect(plan(shop)).toMatchObject({ steps: [], awaited: [], notes: [expect.stringContaining('needs FUSE')] })
  expect(remainderOf(check(shop)).unprotected).toEqual([expect.stringContaining('has no mirror')])
  expect(reportText(check(shop))).toContain('Standby: ready only for a graceful shutdown')
})

test('the check judges the present replicas, voters and binding', () => {
  expect(outcomes(before)).toBe('- - pvc - pvc')
  const { after } = plan({}, lossyClass)
  expect(outcomes({ ...after, ...running('b') })).toBe('- - no-third-vote - no-third-vote')
  expect(check({ ...after, siteLogs: new Map() }).cut).toMatchObject([{ code: 'no-site-log' }])
  after.storage.get('app/data')!.volume!.reports[0]!.lagSeconds = 900
  expect(check(after).nodeFailure[0]?.text).toContain('may lack 900 s of writes, and maxLoss is 300 s')
  expect(outcomes({ ...plan().after, namespaces: before.namespaces })).toBe('- 20/0 20/0 20/0 not-bound')
})

test('a stale copy delays or stops the other applications of its namespace', () => {
  const files: Pod = JSON.parse(JSON.stringify(database).replace('"data"', '"uploads"'))
  files.metadata = { ...files.metadata, name: 'files-0', uid: '2' }
  files.metadata.ownerReferences![0]!.name = 'files'
  const [first, second] = [
    plan({}, lossyClass).after,
    plan({ pods: [files], storage: new Map([folder('uploads')]) }, lossyClass).after,
  ]
  const after = {
    ...first,
    pods: [...first.pods, ...second.pods],
    storage: new Map([...first.storage, ...second.storage]),
  }
  const copy = after.storage.get('app/uploads')!.volume!.reports[0]!
  copy.currentAgoMs = 100_000
  expect(outcomes(after).split(' ')).toContain('320/10')
  copy.currentAgoMs = 900_000
  expect(reportText(check(after))).toContain('only with the PVC uploads')
})

test('the text has the costs and the risk of the router', () => {
  expect(reportText(check(plan({}, lossyClass).after))).toMatch(
    /app\/db +continues +down 35 s, loses 10 s of data +stops if b dies/,
  )
  expect(reportText(check(plan(withSpec({ tieBreaker: 'router' })).after))).toContain('Two writers:  possible if')
})

test('a repeated plan has only what remains', () => {
  const first = plan()
  expect(first).toMatchObject({ conversions: ['app/data'], awaited: ["the site's quorum", 'the replica of data'] })
  const done = { ...first.after, ...running('a', 'b') }
  expect(plan(done)).toMatchObject({ steps: [], conversions: [], awaited: [] })
  const volume = done.storage.get('app/data')!.volume!
  volume.reports = []
  expect(plan(done)).toMatchObject({ steps: [], awaited: ['the replica of data'] })
  volume.spec.policy = { failover: 'manual', everySeconds: 60, copies: 0, maxLossSeconds: 120 }
  expect(plan(done).policies.get('pvc-data')).toEqual({
    failover: 'auto',
    everySeconds: 10,
    copies: 1,
    maxLossSeconds: 120,
  })
})

test.each<[string, Partial<ClusterFacts>]>([
  ['needs two full peers', { nodes: [b, office] }],
  ['not ready: a', { nodes: [{ ...a, status: {} }, b], storage: new Map() }],
  ['PVC data: a second server', { nodes: [node('a', 'shop', ['copied'], 0), b] }],
  [
    'PVC log: b must be ready',
    { nodes: [a, node('b', 'shop', undefined, 0.1)], storage: new Map([folder('data'), folder('log')]) },
  ],
  ['in the sites office, shop', { storage: new Map([folder('data', 'o')]) }],
  ['choose its site with --site', { pods: [], storage: new Map() }],
  ['no controller would restart', { pods: [{ ...database, metadata: { name: 'bare', namespace: 'app' } }] }],
])('it refuses: %s', (message, changes) => {
  expect(() => plan(changes)).toThrow(message)
})

const standbyWith = (changes: Node): Partial<ClusterFacts> => ({
  nodes: [{ ...a, ...changes, status: { ...a.status, ...changes.status } }, b, office],
})
const databaseWith = (spec: Partial<Pod['spec']>) => ({ pods: [{ ...database, spec: { ...database.spec!, ...spec } }] })
const protectedShop = (changes: Partial<ClusterFacts>) => ({ ...plan().after, ...running('a', 'b'), ...changes })
const withoutImage = standbyWith({ status: { images: [] } })
function lagging(lagSeconds: number): Partial<ClusterFacts> {
  const { storage } = plan({}, lossyClass).after
  storage.get('app/data')!.volume!.reports[0]!.lagSeconds = lagSeconds
  return { storage }
}

test.each<[string, Partial<ClusterFacts>, string | undefined, string]>([
  ['nothing wrong', lagging(20), '', 'succeeds'],
  ['a missing image', withoutImage, 'b:image-missing', 'waits'],
  ['an image that no server has', databaseWith({ initContainers: [{ name: 'i', image: 'typo' }] }), '', 'succeeds'],
  ['no capacity', standbyWith({ status: { allocatable: { pods: '0' } } }), 'b:no-room', 'fails'],
  ['a cordon', standbyWith({ spec: { unschedulable: true } }), 'b:no-matching-node', 'fails'],
  ['a copy just within maxLoss', lagging(250), 'b:no-replica', 'waits'],
  [
    'one voter and a missing image',
    { ...running('b'), ...withoutImage },
    'b:vote-unavailable b:image-missing',
    'waits',
  ],
  ['a failing guard', { guards: new Map([['a', { isFailing: true, unreachable: [] }]]) }, 'b:no-failover', 'fails'],
  [
    'a blocked port',
    { guards: new Map([['b', { isFailing: false, unreachable: ['a'] }]]) },
    'b:guard-unreachable',
    'fails',
  ],
  ['a silent site log', { siteLogs: new Map() }, 'a:no-site-log b:no-site-log', 'waits'],
  ['a server down', standbyWith({ status: { conditions: [] } }), 'b:not-ready', 'fails'],
  ['a death during a drain', { ...standbyWith({ status: { conditions: [] } }), pods: [] }, 'b:not-ready', 'fails'],
  ['no third vote', { nodes: [a, b], voters: ['b'] }, 'b:no-third-vote!', 'fails'],
  ['a pinned pod', databaseWith({ nodeSelector: { 'kubernetes.io/hostname': 'b' } }), '', 'fails'],
  ['a local-path volume', { storage: before.storage }, '', 'fails'],
  ['one server', { nodes: [b, office] }, undefined, 'fails'],
])("the standby's gaps, and the end of skein protect, with %s", (_name, changes, gaps, end) => {
  const report = check(protectedShop(changes))
  expect(report.standby?.map((gap) => `${gap.node}:${gap.code}${gap.isPermanent ? '!' : ''}`).join(' ')).toBe(gaps)
  const { awaited, unprotected } = remainderOf(report)
  expect(unprotected.length > 0 ? 'fails' : awaited.length > 0 ? 'waits' : 'succeeds').toBe(end)
  expect(reportText(report).includes('Add a second server')).toBe(gaps === undefined)
})

test('only a lasting gap is a warning, which outlasts the restart of a pod', () => {
  const [history, gaps] = [new GapHistory(), check(protectedShop(withoutImage)).standby!]
  const warned = [...'xxxx.xxxxxx.x..'].map((mark, minute) => {
    history.observe(mark === 'x' ? gaps : [], minute * 60_000)
    return history.warnings.length
  })
  expect(warned.join('')).toBe('000000000011110')
})

test('foreign storage and a waiting local-path PVC stay unprotected', () => {
  const unprotected = (storageClassName: string, bound?: object) => {
    const claim = { metadata: { name: 'data', namespace: 'app' }, spec: { storageClassName } }
    return plan({ storage: new Map([['app/data', { claim, bound }]]) }).unprotected.length
  }
  expect([unprotected('nfs', {}), unprotected('local-path'), unprotected('skein-protected')]).toEqual([1, 1, 0])
})

test('a standby check that keeps failing becomes a warning, until a check succeeds', () => {
  const history = new GapHistory()
  history.observeFailure('no response', 0)
  expect(history.warnings).toEqual([])
  history.observeFailure('no response', 300_000)
  expect(history.warnings).toMatchObject([{ code: 'standby-unknown' }])
  history.observe([], 360_000)
  expect(history.warnings).toEqual([])
})

test('a copy becomes a mirror, also in a class that allows a loss', () => {
  const shop = protectedShop({ storage: plan({}, lossyClass).after.storage })
  const { spec, status } = shop.storage.get('app/data')!.volume!
  expect(plan(shop)).toMatchObject({ mirrors: ['pvc-data'], awaited: ['the mirror of data'] })
  expect(plan(plan(shop).after)).toMatchObject({ steps: [], awaited: [] })
  expect(outcomes(plan({ ...shop, nodes: withoutFuse }).after)).toContain('no-mirror')
  spec.prefersMirror = true
  expect(plan(shop)).toMatchObject({ steps: [], awaited: ['the mirror of data'] })
  status.mirrorReadiness = { b: 'in-use' }
  expect(plan(shop)).toMatchObject({ steps: [], awaited: [], notes: [expect.stringContaining("Job's pod")] })
  Object.assign(status, { copies: [], mirror: { peer: 'a', state: 'outdated' } })
  expect(plan(shop)).toMatchObject({ steps: [], awaited: ['the replica of data'] })
})

test('no mirror is awaited if another volume of the pod stays a copy', () => {
  const volumes = ['data', 'log'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
  const storage = new Map(
    ['data', 'log'].flatMap((name) => [
      ...plan({ nodes: withoutFuse, storage: new Map([folder(name)]) }).after.storage,
    ]),
  )
  storage.get('app/log')!.volume!.status.mirrorReadiness = { a: 'has-snapshots' }
  const { awaited, notes } = plan(protectedShop({ storage, ...databaseWith({ volumes }) }))
  expect([awaited, notes[0]]).toEqual([[], expect.stringContaining('also uses the PVC log')])
})

test('the plan names the restart, the enforced size, and what other sites stop serving', () => {
  expect(plan().steps).toEqual([
    'protect the namespace app in the site shop; other sites stop serving its Ingresses and LoadBalancer Services',
    expect.stringMatching(/^convert the PVC data .* restarts its pods once and enforces a size of 8Gi, or twice/),
  ])
  expect(plan({ nodes: [a, b], voters: ['b'] }).steps[0]).toBe('protect the namespace app in the site shop')
})
