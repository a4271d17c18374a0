import { expect, test } from 'bun:test'
import { verdictAnnotation } from '../../../../../api/object/site.ts'
import type { ReplicatedVolume, VolumeState } from '../../../../../api/object/volume-kind.ts'
import { verdictTimeAnnotation } from '../../../../control/object/failed-over.ts'
import { fenceAnnotation, formatFenceMark } from '../../../../control/object/fencing.ts'
import { withOwner } from '../../../../control/volume-state/ownership.ts'
import type { HolderReport } from '../holder/report.ts'
import { copyText } from '../shared/text.ts'
import { nodeWarnings, volumeWarnings } from './health.ts'
import { volumeMetrics } from './metrics.ts'
import { summarizeReplicated } from './summarize.ts'

const volumeWith = (status: Partial<VolumeState>): ReplicatedVolume => ({
  metadata: { name: 'pv' },
  spec: {
    mode: status.mirror ? 'mirrored' : 'copied',
    sizeBytes: 100,
    claim: { namespace: 'shop', name: 'data', uid: '1' },
    policy: { everySeconds: 60, copies: 1, failover: 'manual', maxLossSeconds: 300 },
  },
  status: { epoch: 1, primary: 'a', copies: ['b'], populated: true, ...status },
})
const primary: HolderReport = { volume: 'pv', node: 'a', role: 'primary', epoch: 1, capacityBytes: 100, usedBytes: 90 }
const mirror = { peer: 'c', state: 'current', fencings: 0 } as const
/** A node's name is its verdict. */
const nodeOf = (name: string) => ({ metadata: { annotations: { [verdictAnnotation]: name } } })

test.each<[string, Partial<VolumeState>, Partial<HolderReport>]>([
  ['', {}, { copies: [{ node: 'b', lagSeconds: 300 }] }],
  ['', {}, { copies: [{ node: 'b', error: 'no image yet', isStarting: true }] }],
  ['', { primary: 'cut-off' }, {}],
  ['', { copies: [], populated: false }, {}],
  ['', { copies: [], trashedAt: '2030-01-01T00:00:00Z' }, {}],
  ['volume-without-copy', { copies: [] }, {}],
  ['volume-without-copy', { copies: ['dead'] }, {}],
  ['volume-primary-dead', { primary: 'dead' }, {}],
  ['volume-copy-stale', {}, { copies: [{ node: 'b', lagSeconds: 301 }] }],
  ['volume-copy-stale', {}, { copies: [{ node: 'b', error: 'no room' }] }],
  ['volume-mirror-degraded', { mirror: { ...mirror, state: 'outdated' } }, {}],
  ['volume-mirror-frozen', { mirror }, { mirror: { state: 'frozen' } }],
  ['volume-mirror-damaged', { mirror }, { mirror: { state: 'in-sync', damagedRegions: 1, repairedRegions: 0 } }],
  ['volume-mirror-repaired', { mirror }, { mirror: { state: 'in-sync', damagedRegions: 0, repairedRegions: 2 } }],
  ['volume-image-missing', {}, { missing: true, error: 'missing' }],
  ['volume-image-failed', {}, { error: 'no room' }],
  ['volume-diverged', {}, { diverged: [{ snapshot: 'diverged-1', keptAtMs: 0 }] }],
  ['volume-image-orphaned', {}, { volume: 'other', role: 'orphan' }],
  ['volume-nearly-full', {}, { usedBytes: 91 }],
])('the warnings are "%s" for %j and %j', (codes, status, report) => {
  const warnings = nodeWarnings([volumeWith(status)], [{ ...primary, ...report }], nodeOf)
  expect(warnings.map(({ code }) => code).join()).toBe(codes)
})

test('an image that cannot be mounted is reported with the cause', () => {
  const [warning] = nodeWarnings([volumeWith({})], [{ ...primary, missing: true, error: 'bad superblock' }], nodeOf)
  expect(warning?.text).toContain('bad superblock')
})

test('a copy is called current only if both nodes confirm it, and a transfer shows its progress', () => {
  const textOf = (...reports: HolderReport[]) =>
    copyText(summarizeReplicated(volumeWith({}), undefined, reports, nodeOf).copies[0]!)
  const empty: HolderReport = { ...primary, node: 'b', role: 'copy' }
  const copy = { ...empty, newest: { epoch: 1, sequence: 1, takenAtMs: 0 }, lagSeconds: 60 }
  const idle = { ...primary, copies: [{ node: 'b', lagSeconds: 0 }] }
  expect([textOf(idle, copy), textOf(idle), textOf(copy)]).toEqual(['b (current)', 'b (unknown)', 'b (60s behind)'])
  expect(textOf({ ...primary, transfers: [{ to: 'b', sentBytes: 1, totalBytes: 4 }] }, empty)).toBe(
    'b (incomplete, 25% sent)',
  )
})

test('the primary exports the lag of complete copies', () => {
  const samples = volumeMetrics(
    [volumeWith({})],
    [{ ...primary, copies: [{ node: 'b', lagSeconds: 7 }, { node: 'c' }] }],
  )
  expect(samples.filter(({ name }) => name === 'skein_volume_copy_lag_seconds')).toMatchObject([
    { value: 7, labels: { namespace: 'shop', persistentvolumeclaim: 'data', holder: 'b' } },
  ])
})

test("the lag grows while the primary's agent hangs, and stops when its host is off", () => {
  const volume = withOwner(volumeWith({}), { site: 'shop', generation: 1, version: 1 })
  volume.spec.policy = { ...volume.spec.policy, failover: 'auto', allowsLoss: true }
  const newest = { epoch: 1, sequence: 1, takenAtMs: 0 }
  const textAfter = (offMs: number) => {
    const dead = { [verdictAnnotation]: 'dead', [verdictTimeAnnotation]: new Date(1e6).toISOString() }
    const nodeOf = (name: string) => ({ metadata: { name, annotations: offMs > 0 && name !== 'b' ? dead : {} } })
    const copy: HolderReport = {
      ...primary,
      node: 'b',
      role: 'copy',
      newest,
      lagSeconds: 60,
      currentAgoMs: 100_000 + offMs,
      primaryQuietMs: offMs,
    }
    const { copies, problems } = summarizeReplicated(volume, undefined, [copy], nodeOf, 1e6 + offMs)
    return `${copyText(copies[0]!)} ${problems}`
  }
  expect(textAfter(0)).toMatch(/100s behind.*answers ARP.*skein volumes promote/)
  expect(textAfter(20_000)).toMatch(/100s behind.*wait a minute/)
  expect(textAfter(200_000)).toMatch(/100s behind.*accept a loss with skein volumes promote/)
})

function protectedWith(status: Partial<VolumeState>): ReplicatedVolume {
  const { spec, ...volume } = volumeWith(status)
  return {
    ...volume,
    spec: { ...spec, mode: 'copied', prefersMirror: true, policy: { ...spec.policy, failover: 'auto' } },
  }
}

test.each([
  [['copied'], 'needs FUSE and a confirmed upgrade'],
  [['copied', 'mirrored'], "Job's pod"],
])('a protected copy on servers with the modes %j is a risk', (modes, reason) => {
  const annotations = { 'skein.local/volume-support': JSON.stringify({ modes, freeBytes: 0 }) }
  const volume = protectedWith({ mirrorReadiness: { a: 'in-use' } })
  expect(nodeWarnings([volume], [], (name) => ({ metadata: { name, annotations } }))).toMatchObject([
    { code: 'volume-not-mirrored', text: expect.stringContaining(reason) },
  ])
})

test.each<[string, Partial<VolumeState>, RegExp]>([
  ['copy', {}, /promote shop\/data$/],
  ['outdated mirror', { mirror: { ...mirror, state: 'outdated' } }, /promote shop\/data --force$/],
])('a volume that waits with its %s says why, and what a person can do', (replica, status, remedy) => {
  const [warning] = volumeWarnings(protectedWith({ ...status, primary: 'dead' }), [], nodeOf)
  expect(warning?.text).toContain(`its ${replica} may lack acknowledged writes`)
  expect(warning?.remedy).toMatch(remedy)
})

test('a dead primary with a current mirror is not said to cost a loss', () => {
  const volume = withOwner(protectedWith({ mirror, primary: 'dead' }), { site: 'shop', generation: 1, version: 1 })
  expect(volumeWarnings(volume, [], nodeOf)[0]?.remedy).toContain('promote shop/data, which loses no write')
  const waived: HolderReport = { ...primary, node: mirror.peer, mirror: { state: 'disconnected', hasWaived: true } }
  expect(volumeWarnings(volume, [waived], nodeOf)[0]?.remedy).toContain('--force, which loses what it wrote after')
})

test('a protected volume with only a copy is not in sync', () => {
  const samples = volumeMetrics([protectedWith({})], [primary])
  expect(samples.find(({ name }) => name === 'skein_volume_mirror_in_sync')?.value).toBe(0)
})

test('a fenced primary that answers ARP is dead only for a bound volume', () => {
  const annotations = { [fenceAnnotation]: formatFenceMark({ id: '1', isComplete: true, atMs: 0 }) }
  const copy: HolderReport = { ...primary, node: 'b', role: 'copy', currentAgoMs: 100_000, primaryQuietMs: 0 }
  const volumes = [withOwner(volumeWith({}), { site: 'shop', generation: 1, version: 1 }), volumeWith({})]
  const warnings = volumes.flatMap((volume) =>
    nodeWarnings([volume], [copy], (name) => (name === 'a' ? { metadata: { annotations } } : {})),
  )
  expect(warnings.map(({ code }) => code)).toEqual(['volume-primary-dead', 'volume-primary-unresponsive'])
})

test.each([false, true])('the advice to wait ends with the fence (complete: %p)', (isComplete) => {
  const volume = withOwner(volumeWith({}), { site: 'shop', generation: 1, version: 1 })
  volume.spec.policy = { ...volume.spec.policy, failover: 'auto', allowsLoss: true }
  const annotations = { [fenceAnnotation]: formatFenceMark({ id: '1', isComplete, atMs: 0 }) }
  const [warning] = volumeWarnings(volume, [], (name) => (name === 'a' ? { metadata: { annotations } } : {}), 1000)
  expect(warning!.remedy).toContain(isComplete ? 'skein volumes promote' : 'wait a minute')
})

test('the remedy for an outdated mirror begins with the resynchronization', () => {
  const [warning] = volumeWarnings(volumeWith({ mirror: { ...mirror, state: 'outdated' } }), [], nodeOf)
  expect(warning?.remedy).toBe('keep c running, with room on its disk, until the mirror has resynchronized')
  const [down] = volumeWarnings(volumeWith({ mirror: { ...mirror, peer: 'dead', state: 'outdated' } }), [], nodeOf)
  expect(down?.remedy).toStartWith('start dead, and keep it running')
})
