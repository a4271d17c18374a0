/** The feature with real restic on nodes in this process. The tests build on each other. */
import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import {
  chmodSync,
  chownSync,
  existsSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { nodes, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { inventoryOf } from '../../volumes/decision/inventory.ts'
import { storeSettings } from '../settings/stored.ts'
import {
  backUpCall,
  forgetCall,
  listBackupsCall,
  planForgetCall,
  restoreCall,
  volumeScheduleCall,
} from './model/rpc.ts'
import { backupLab } from './test/backup-lab.ts'
import { testCgroup } from './test/test-cgroup.ts'

setDefaultTimeout(300_000)
const lab = await backupLab()
afterAll(() => lab.close())
const { s1, s2 } = lab
const claim = 'shop/data'
const folder = await lab.addVolume('data', 's2')
const backUp = async () => (await s1.run(backUpCall, { claim }))[0]!
const listed = async () => (await s2.admin.call(listBackupsCall, { claim }))!.backups
const useBy = (freezer: string, annotations: Record<string, string>) => {
  lab.users[0] = {
    pod: { metadata: { name: 'db', annotations } },
    freezer,
    isWriter: true,
    running: ['main'],
    pauseProbes: () => () => {},
  }
}
let firstMs = 0

test('idle nodes call nobody and unpack nothing, and a node that is starting is reported', async () => {
  expect([lab.calls, s1.hasRestic(), s2.hasRestic()]).toEqual([[], false, false])
  await lab.addVolume('old', 's3')
  const starting = expect.stringContaining('s3 cannot back up')
  expect((await s1.admin.call(volumeScheduleCall, { enabled: 'true' }))!.problems).toEqual([starting])
  expect(await s1.run(backUpCall, { claim: 'shop/old' })).toEqual([{ claim: 'shop/old', problem: starting }])
})

test('a volume is backed up through another node, and the second backup is incremental', async () => {
  writeFileSync(join(folder, 'large'), randomBytes(6e6))
  writeFileSync(join(folder, 'word'), 'first\n')
  symlinkSync(lab.root, join(folder, 'link'))
  chownSync(folder, 70, 70)
  chmodSync(folder, 0o700)
  const first = await backUp()
  expect([first.problem, first.backup?.consistency]).toEqual([undefined, 'consistent'])
  firstMs = Date.parse(first.backup!.time)
  expect(s2.attribution.takeCarried().find(({ peer }) => peer === 's1')!.sentBytes).toBeGreaterThan(6e6)
  await using pod = testCgroup(['sleep', '600'])
  useBy(pod.freezer, {
    'skein.local/pre-backup': `echo second >${folder}/word`,
    'skein.local/post-backup': `echo after >${folder}/word`,
  })
  const second = await backUp()
  expect([second.problem, second.backup?.consistency]).toEqual([undefined, 'consistent'])
  expect(second.backup!.uploadedBytes).toBeLessThan(20_000)
  expect(readFileSync(join(folder, 'word'), 'utf8')).toBe('after\n')
})

test('a restore as of a time creates a new PVC, with owners, modes and links', async () => {
  expect((await s2.run(restoreCall, { claim, to: 'data' }))[0]!.problem).toContain('exists already')
  expect((await s2.run(restoreCall, { claim }))[0]!.problem).toContain('not lost')
  expect((await s2.run(restoreCall, { claim, to: 'copy', asOfMs: firstMs }))[0]!.problem).toBeUndefined()
  const copy = await lab.folderOf('copy')
  expect(readFileSync(join(copy, 'word'), 'utf8')).toBe('first\n')
  expect(readFileSync(join(copy, 'large')).equals(readFileSync(join(folder, 'large')))).toBe(true)
  expect(readlinkSync(join(copy, 'link'))).toBe(lab.root)
  expect(statSync(copy)).toMatchObject({ uid: 70, mode: 0o40700 })
})

test('a failed freeze marks the backup, and retention then keeps the last consistent one', async () => {
  await storeSettings(lab.client, { keep: '1' })
  useBy(join(lab.root, 'gone/cgroup.freeze'), {})
  const { problem, backup } = await backUp()
  expect([problem, backup?.consistency]).toEqual([undefined, 'inconsistent'])
  expect((await listed()).map(({ consistency }) => consistency)).toEqual(['inconsistent', 'consistent'])
  expect((await s1.started.warnings!()).map(({ code }) => code)).toEqual(['volume-backup-inconsistent'])
})

test('a missing destination raises a warning and is not created', async () => {
  renameSync(lab.destination, `${lab.destination}.away`)
  expect((await backUp()).problem).toContain('no such folder')
  expect((await s2.started.warnings!()).map(({ code }) => code)).toContain('volume-backup-failed')
  expect(existsSync(lab.destination)).toBe(false)
  renameSync(`${lab.destination}.away`, lab.destination)
})

test("a lost node's volume moves to another node, from an inconsistent backup only on request", async () => {
  const [, consistent] = await listed()
  rmSync(folder, { recursive: true })
  lab.membership.members.splice(1, 1)
  lab.membership.awaited.push(...lab.membership.nodes.splice(1, 1))
  for (const request of [{}, { claim }])
    expect(await s1.run(restoreCall, request)).toEqual([{ claim, problem: expect.stringContaining('node remove s2') }])
  lab.membership.awaited.length = 0
  expect((await s1.run(restoreCall, { claim }))[0]!.problem).toContain('is inconsistent')
  expect((await s1.run(restoreCall, { claim, id: consistent!.id }))[0]!.problem).toBeUndefined()
  expect(await lab.folderOf('data')).toStartWith(join(lab.root, 's1'))
  expect(readFileSync(join(await lab.folderOf('data'), 'word'), 'utf8')).toBe('second\n')
})

test('a backup after the move continues the same repository', async () => {
  lab.users.length = 0
  expect((await backUp()).backup!.uploadedBytes).toBeLessThan(20_000)
})

test('only the node with the destination removes backups', async () => {
  await expect(s2.admin.call(forgetCall, { claim, keep: 0 })).rejects.toThrow('only a node with --snapshots')
  expect(await s1.admin.call(planForgetCall, { claim, keep: 0 })).toHaveLength(2)
  expect(await s1.admin.call(forgetCall, { claim, keep: 0 })).toEqual({ removed: 2 })
  expect(await listed()).toEqual([])
})

test('a restore checks its class, size and rate', async () => {
  const claim = 'shop/small'
  writeFileSync(join(await lab.addVolume('small', 's1'), 'file'), 'data')
  await s1.run(backUpCall, { claim })
  const problem = async (more: object) => (await s1.run(restoreCall, { claim, to: 'checked', ...more }))[0]!.problem
  expect(await problem({ storageClass: 'none' })).toContain('--class')
  expect(await problem({ size: '-1' })).toContain('--size')
  expect(await problem({ rate: 'fast' }).catch(String)).toContain('--rate')
  expect(await problem({ rate: '1M', size: '2Gi' })).toBeUndefined()
})

test('--replace puts an earlier state into the PVC, and the present data into the trash', async () => {
  const [claim, folder] = ['shop/orders', await lab.addVolume('orders', 's1')]
  writeFileSync(join(folder, 'word'), 'monday')
  const asOfMs = Date.parse((await lab.backUp(claim)).time)
  writeFileSync(join(folder, 'word'), 'tuesday')
  const replace = async () => (await s1.run(restoreCall, { claim, asOfMs, replaces: true }))[0]!
  useBy('', {})
  expect((await replace()).problem).toContain('the pod db uses this PVC')
  lab.users.length = 0
  const volume = basename(folder)
  const revision = async () => (await lab.client.resource(persistentvolumes).get(volume)).metadata?.resourceVersion
  const before = await revision()
  const { problem, trashed } = await replace()
  expect(await revision()).not.toBe(before)
  expect([problem, readFileSync(join(folder, 'word'), 'utf8')]).toEqual([undefined, 'monday'])
  expect(s1.trash.list()).toMatchObject([{ id: trashed, owner: { namespace: 'shop', name: 'orders' } }])
  expect(readFileSync(join(s1.trash.directory, '.trash', trashed!, 'data/word'), 'utf8')).toBe('tuesday')
  const trash = s1.trash.list().map((one) => ({ ...one, node: 's1' }))
  expect(inventoryOf({ volume, trash, reports: [], isAwaited: () => false })).toMatchObject([{ name: trashed }])
})

test('--lost reports the volumes of a member that does not respond', async () => {
  const status = { conditions: [{ type: 'Ready', status: 'Unknown' }] }
  await lab.client.resource(nodes).patch('s3', { status }, { type: 'merge' }, 'status')
  expect(await s1.run(restoreCall, {})).toContainEqual({
    claim: 'shop/old',
    problem: expect.stringContaining('s3 does not respond'),
  })
})
