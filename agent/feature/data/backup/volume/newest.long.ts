/** Cases in which the newest backup could be passed over, or fail to restore, with real restic. */
import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { readFileSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { output } from '../../../../../test/lab/command.ts'
import { until } from '../../../../../test/lab/until.ts'
import { backUpCall, restoreCall, verifyCall, volumeScheduleCall } from './model/rpc.ts'
import { backupLab } from './test/backup-lab.ts'

setDefaultTimeout(600_000)
const lab = await backupLab()
afterAll(() => lab.close())
const { s1 } = lab

async function volumeOn(node: string, name: string) {
  const [claim, folder] = [`shop/${name}`, await lab.addVolume(name, node)]
  return {
    claim,
    folder,
    async backUp(orders: string) {
      writeFileSync(join(folder, 'orders'), orders)
      return lab.backUp(claim)
    },
    restore: async (more: object) => (await s1.run(restoreCall, { claim, ...more }))[0]!.problem,
  }
}

const damage = async () => (await s1.items(verifyCall, {})).flatMap(({ verdict }) => verdict?.damage ?? [])

test('a backup that has vanished from an intact repository is reported, and no restore takes the one before', async () => {
  const { claim, backUp, restore } = await volumeOn('s2', 'vanished')
  await backUp('monday')
  const [monday] = lab.stored(claim, 'snapshots')
  await backUp('tuesday')
  rmSync(lab.stored(claim, 'snapshots').find((path) => path !== monday)!)
  for (const more of [{ to: 'copy' }, { replaces: true }])
    expect(await restore(more)).toContain('is in none of the destinations')
  expect([await damage(), await s1.warnings()]).toEqual([[expect.any(String)], ['volume-backup-damaged']])
  await backUp('wednesday')
  expect([await damage(), await s1.warnings()]).toEqual([[], []])
})

test('the daily check notices that a whole repository is gone', async () => {
  const { claim, backUp } = await volumeOn('s2', 'emptied')
  await backUp('monday')
  rmSync(join(lab.stored(claim, 'snapshots')[0]!, '../..'), { recursive: true })
  lab.time.aheadMs += 25 * 3600_000
  await s1.admin.call(volumeScheduleCall, { enabled: 'true' })
  const isWarning = async () => (await s1.warnings()).includes('volume-backup-damaged')
  await until('the warning', isWarning, 60_000)
  await backUp('tuesday')
  await until('the end of the warning', async () => !(await isWarning()))
  await s1.admin.call(volumeScheduleCall, { enabled: 'false' })
})

test.each(['s2', 's4'])('a disk of %s that went back does not displace the newer backup unasked', async (node) => {
  const { claim, folder, backUp, restore } = await volumeOn(node, `old-${node}`)
  const loseWrite = async (orders: string) => {
    await output(['cp', '-a', folder, join(lab.root, 'vm-snapshot')])
    await backUp(orders)
    rmSync(folder, { recursive: true })
    renameSync(join(lab.root, 'vm-snapshot'), folder)
    expect((await s1.run(backUpCall, { claim }))[0]!.problem).toContain('is older than its last backup')
  }
  const { time } = await backUp('monday')
  await loseWrite('tuesday')
  expect(await restore({ replaces: true })).toBeUndefined()
  expect(readFileSync(join(folder, 'orders'), 'utf8')).toBe('tuesday')
  // A person may choose older data, by a restore or by repeating the command.
  expect(await restore({ replaces: true, asOfMs: Date.parse(time) })).toBeUndefined()
  await backUp('monday')
  await loseWrite('wednesday')
  await backUp('thursday')
})

test('holes in files need no free space for a restore', async () => {
  const { folder, backUp, restore } = await volumeOn('s2', 'sparse')
  writeFileSync(join(folder, 'disk'), 'header')
  truncateSync(join(folder, 'disk'), 40e6)
  await backUp('monday')
  const storage = dirname(await lab.addVolume('small', 's1'))
  await output(['mount', '-t', 'tmpfs', '-o', 'size=8m', 'none', storage])
  try {
    expect(await restore({ to: 'holes', node: 's1' })).toBeUndefined()
    expect(statSync(join(await lab.folderOf('holes'), 'disk')).size).toBe(40e6)
    writeFileSync(join(folder, 'disk'), randomBytes(9e6))
    await backUp('tuesday')
    expect(await restore({ to: 'full', node: 's1' })).toContain('free some space')
  } finally {
    await output(['umount', storage])
  }
})

test("a node's full disk is no damage, and does not spoil restic's cache permanently", async () => {
  const { claim, backUp, restore } = await volumeOn('s2', 'full-disk')
  await backUp('monday')
  const cache = join(lab.root, 's1/worker/backup/cache')
  await output(['mount', '-t', 'tmpfs', '-o', 'size=1m', 'none', cache])
  try {
    writeFileSync(join(cache, 'CACHEDIR.TAG'), '')
    writeFileSync(join(cache, 'filler'), Buffer.alloc(2 ** 20))
    const verdicts = (await s1.items(verifyCall, { claim })).flatMap(({ verdict }) => verdict ?? [])
    expect(await restore({ to: 'failed', node: 's1' })).toContain('no space')
    rmSync(join(cache, 'filler'))
    expect([verdicts, await restore({ to: 'later', node: 's1' })]).toMatchObject([
      [{ problem: expect.stringContaining('no space') }],
      undefined,
    ])
  } finally {
    await output(['umount', cache])
  }
})
