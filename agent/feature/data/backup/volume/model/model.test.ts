import { expect, test } from 'bun:test'
import { isDue, isInherited, type LocalVolume } from '../../shared/volume.ts'
import { agentOf, checkerOf, chooseNode, type NodeFacts } from './placement.ts'
import { podPolicy } from './pod-policy.ts'
import { type Coverage, coverageWarnings } from './report.ts'

const dayMs = 24 * 3600_000
const volume = (more: Partial<LocalVolume> = {}) => ({ claim: 'a/b', node: 's1', createdMs: 0, ...more }) as LocalVolume

test('a backup is due once for each snapshot, also after a wrong clock', () => {
  expect([1, 2, 99].map((day) => isDue(volume({ lastBackupMs: day * dayMs }), 2 * dayMs, 3 * dayMs))).toEqual([
    true,
    false,
    true,
  ])
})

test('a volume that is newer than the snapshot waits for the next one, unless a destination was just added', () => {
  const cases = [{}, { predatesDestination: true }, { predatesDestination: true, lastBackupMs: 3 * dayMs }]
  const due = cases.map((more) => isDue(volume({ createdMs: 2 * dayMs, ...more }), dayMs, 3 * dayMs))
  expect(due).toEqual([false, true, false])
})

test("only an earlier server's volumes are restored automatically", () => {
  const cases = [{}, { holder: 'old' }, { holder: 'new' }, { createdMs: dayMs }]
  expect(cases.map((more) => isInherited(volume(more), { key: 'new', joinedMs: dayMs }))).toEqual([
    true,
    true,
    false,
    false,
  ])
})

test.each<[Partial<Coverage>, string[]]>([
  [{}, ['volumes-without-backup']],
  [{ nowMs: dayMs / 2 }, []],
  [{ enabled: false }, []],
  [{ volumes: [volume({ isExcluded: true })] }, []],
  [{ enabled: true }, ['volume-backup-overdue']],
  [{ enabled: true, sinceMs: dayMs }, []],
  [{ enabled: true, everyMs: 'never', volumes: [volume({ lastBackupMs: 1 })] }, ['volume-backup-overdue']],
  [{ enabled: true, everyMs: 'never', volumes: [volume({ lastBackupMs: dayMs })] }, []],
  [{ volumes: [volume({ lastBackupMs: dayMs })], members: [] }, ['volume-node-lost']],
  [{ volumes: [volume({ lastBackupMs: dayMs })], members: [], isAwaited: () => true }, []],
])('warnings for %j', (more, codes) => {
  const usual = { volumes: [volume()], members: ['s1'], sinceMs: 0, everyMs: dayMs, nowMs: 2 * dayMs }
  expect(coverageWarnings({ ...usual, ...more }).map(({ code }) => code)).toEqual(codes)
})

test("commands come from Skein's annotations or Velero's", () => {
  const policy = (annotations: Record<string, string>) => podPolicy({ metadata: { annotations } })
  const velero = 'post.hook.backup.velero.io'
  expect(policy({ 'skein.local/pre-backup': '[ -e a ]' }).pre?.command).toEqual(['/bin/sh', '-c', '[ -e a ]'])
  expect(
    policy({ [`${velero}/command`]: '["a", "b"]', [`${velero}/timeout`]: '1m30s', [`${velero}/on-error`]: 'Continue' })
      .post,
  ).toMatchObject({ command: ['a', 'b'], timeoutMs: 90_000, continuesOnError: true })
  expect(policy({ [`${velero}/command`]: '["/sbin/fsfreeze", "-u", "/data"]' }).post).toBeUndefined()
  const timeoutOf = (text: string) =>
    policy({ [`${velero}/command`]: 'a', [`${velero}/timeout`]: text }).post?.timeoutMs
  expect(['1.5m', '500ms', '300', '-1s', '4h'].map(timeoutOf)).toEqual([90_000, 500, 30_000, 30_000, 3_600_000])
  expect(() => policy({ 'skein.local/backup-freeze': '1h' })).toThrow('from 0s to 5m')
})

test('a volume without a backup is reported only if no other member has a copy', () => {
  const volumes = [volume({ replicated: { holders: ['s1', 's2'], isPopulated: true } })]
  const codes = (...members: string[]) =>
    coverageWarnings({ volumes, members, sinceMs: 0, nowMs: 2 * dayMs }).map(({ code }) => code)
  expect([codes('s1', 's2'), codes('s1')]).toEqual([[], ['volumes-without-backup']])
})

const node = (name: string, site: string, more: Partial<NodeFacts> = {}): NodeFacts => ({
  name,
  key: name,
  site,
  isEdge: false,
  isReady: true,
  destinations: [],
  ...more,
})

test("a restore stays in the volume's site, or asks", () => {
  const [office, till] = [node('o1', 'office'), node('till', 'shop', { isEdge: true })]
  const nodes = [office, node('a1', 'shop'), node('a2', 'shop'), till]
  expect(chooseNode(nodes, 'o1', { node: 'a2' })).toBe('a2')
  expect(chooseNode(nodes, 'a1', { node: 'a2' })).toBe('a1')
  expect(chooseNode(nodes, 'a1', { node: 'till' })).toBe('till')
  expect(chooseNode(nodes, 'o1', { node: 'gone', site: 'shop' })).toBe('a1')
  expect(chooseNode([office], 'o1', { node: 'gone', site: 'shop' })).toBe('o1')
  expect(() => chooseNode(nodes, 'o1', {})).toThrow('--node')
  expect(() => chooseNode([office, till], 'o1', { node: 'gone', site: 'shop' })).toThrow('--node')
  expect(() => chooseNode([office, node('a1', 'shop', { isReady: false })], 'o1', { node: 'a1' })).toThrow('--node')
})

test('a ready peer with a destination works for an edge node, if possible in its site', () => {
  const till = node('till', 'shop', { isEdge: true })
  const [office, near] = [
    node('o1', 'office', { destinations: ['usb', 's3'] }),
    node('a1', 'shop', { destinations: ['s3'] }),
  ]
  const peers = [[office, near], [office, { ...near, isReady: false }], [node('a2', 'shop')]]
  expect(peers.map((nodes) => agentOf([...nodes, till], till)?.name)).toEqual(['a1', 'o1', undefined])
  expect(agentOf([office, { ...near, obstacle: 'down' }, till], till)?.name).toBe('o1')
})

test('one ready node checks a destination that several have', () => {
  const [office, shop] = ['o1', 'a1'].map((name) => node(name, name, { destinations: ['s3'] })) as [
    NodeFacts,
    NodeFacts,
  ]
  expect([checkerOf([office, shop], 's3'), checkerOf([{ ...office, isReady: false }, shop], 's3')]).toEqual([
    'o1',
    'a1',
  ])
})

test('a second restore from the same backup has its own subject', () => {
  const volumes = [undefined, 'T2'].map((restoredAgainAt) => volume({ restoredAsOf: 'T1', restoredAgainAt }))
  const warnings = coverageWarnings({ volumes, members: ['s1'], sinceMs: 0, nowMs: 0 })
  expect(warnings.map(({ subject }) => subject)).toEqual(['a/b', 'a/b@T2'])
})
