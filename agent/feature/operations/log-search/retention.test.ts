import { afterAll, afterEach, expect, setSystemTime, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { podRecordOf } from '../../../worker/log/pod-record.ts'
import { excessFiles, maxKeptFiles, retentionMs } from '../../../worker/log/retention.ts'
import { LogNode, webPod } from './test/log-node.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-kept-logs-'))
afterEach(() => void setSystemTime())
afterAll(() => rmSync(root, { recursive: true }))

const newDirectory = (): string => mkdtempSync(join(root, 'node-'))
const keptPods = (node: LogNode): string[] => readdirSync(node.keptDirectory).sort()

/** The log takes about 60 KiB when it is kept. */
async function runPod(node: LogNode, name: string, namespace = 'shop'): Promise<void> {
  const file = node.write(webPod(name, namespace), [[Date.now() * 1000, randomBytes(50_000).toString('base64')]])
  await node.logs.remove(`uid-${name}`)
  expect(existsSync(file)).toBe(false)
}

test('logs are private, survive a restart, and expire after seven days', async () => {
  const directory = newDirectory()
  await runPod(new LogNode(directory), 'a')
  const partial = join(directory, 'kept-logs/uid-a/main.partial')
  writeFileSync(partial, '')
  const node = new LogNode(directory)
  const { path } = (await node.kept.list())[0]!
  expect(existsSync(partial)).toBe(false)
  for (const one of [node.keptDirectory, join(path, '..'), join(path, '../pod.json'), path])
    expect(statSync(one).mode & 0o077).toBe(0)
  setSystemTime(Date.now() + retentionMs - 600_000)
  await node.kept.maintain()
  expect(keptPods(node)).toEqual(['uid-a'])
  setSystemTime(Date.now() + 1_200_000)
  await node.kept.maintain()
  expect(keptPods(node)).toEqual([])
})

test('the log of a pod that was deleted while the agent was down is kept', async () => {
  const directory = newDirectory()
  const before = new LogNode(directory)
  before.write(webPod('a'), [[1, 'last words']])
  await before.kept.recordOf('uid-a')
  const after = new LogNode(directory)
  await after.logs.remove('uid-a')
  expect((await after.kept.list()).map(({ pod }) => pod.workloads)).toEqual([['replicaset/web-7d9', 'deployment/web']])
})

test('a noisy namespace displaces only its own oldest logs', async () => {
  const node = new LogNode(newDirectory())
  node.disk.blocks = node.disk.bavail = 20 * 200
  await runPod(node, 'quiet', 'bank')
  for (const name of ['n1', 'n2', 'n3', 'n4']) await runPod(node, name)
  expect(keptPods(node)).toEqual(['uid-n3', 'uid-n4', 'uid-quiet'])
  expect(await node.kept.free(1)).toBeGreaterThan(50_000)
  expect(keptPods(node)).toEqual(['uid-n4', 'uid-quiet'])
})

test('many small files displace only their own namespace', () => {
  const small = Array.from({ length: maxKeptFiles }, (_, index) => ({
    namespace: 'a',
    diskBytes: 1,
    keptMs: index + 1,
  }))
  expect(excessFiles([{ namespace: 'b', diskBytes: 1e6, keptMs: 0 }, ...small], 1e9)).toEqual([small[0]!])
})

test('logs give way, and none are kept close to the eviction threshold', async () => {
  const node = new LogNode(newDirectory())
  await runPod(node, 'a')
  node.disk.bavail = node.disk.blocks * 0.09
  expect(await node.kept.removable()[0]!.remove({ bytes: 1, inodes: 0 })).toMatchObject({ inodes: 1 })
  await runPod(node, 'b')
  expect(keptPods(node)).toEqual([])
  expect(node.kept.removable()).toEqual([])
})

test("a pod is recorded with its CronJob, and never for a later namespace's users", () => {
  const owner = { apiVersion: 'batch/v1', kind: 'Job', name: 'report-29123456', uid: 'j', controller: true }
  const pod = { metadata: { name: 'p', creationTimestamp: '2026-01-02T00:00:00Z', ownerReferences: [owner] } }
  const recordIn = (creationTimestamp: string) =>
    podRecordOf(pod, { metadata: { name: 'shop', uid: 'u', creationTimestamp } }, Date.parse('2026-01-04'))
  expect(recordIn('2026-01-01T00:00:00Z')?.workloads).toEqual(['job/report-29123456', 'cronjob/report'])
  expect(recordIn('2026-01-03T00:00:00Z')).toBeUndefined()
  expect(recordIn('2035-01-01T00:00:00Z')).toBeDefined()
})
