/** Damaged and missing files in a destination, with real restic. */
import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { linkSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { until } from '../../../../../test/lab/until.ts'
import { storeSettings } from '../settings/stored.ts'
import { forgetCall, listBackupsCall, restoreCall, verifyCall, volumeScheduleCall } from './model/rpc.ts'
import { backupLab } from './test/backup-lab.ts'

setDefaultTimeout(600_000)
const lab = await backupLab()
afterAll(() => lab.close())
const { s1, s2 } = lab
let count = 0

/** On s2, which uses the destination of s1. */
async function backedUpVolume(name: string, photoBytes = 3e6) {
  const [claim, folder] = [`shop/${name}`, await lab.addVolume(name, 's2')]
  writeFileSync(join(folder, 'my "photo"'), randomBytes(photoBytes))
  writeFileSync(join(folder, 'orders'), 'monday')
  await lab.backUp(claim)
  const restore = async (more: object = {}) => {
    const to = `copy-${count++}`
    const outcome = (await s2.run(restoreCall, { claim, to, ...more }))[0]!
    return { ...outcome, files: outcome.problem ? [] : readdirSync(await lab.folderOf(to)).sort() }
  }
  const verify = async () => (await s2.items(verifyCall, { claim })).flatMap(({ verdict }) => verdict ?? [])[0]!
  const listed = async () => (await s2.admin.call(listBackupsCall, { claim }))!.backups
  return { claim, folder, restore, verify, listed }
}

const spoil = (path: string) => writeFileSync(path, readFileSync(path).fill(0, 100, 104))
const both = ['my "photo"', 'orders']

test('a failed restore warns and offers the intact files, and the next backup heals the earlier one too', async () => {
  const { claim, restore, verify, listed } = await backedUpVolume('spoiled')
  expect((await verify()).damage).toBeUndefined()
  const pack = lab.stored(claim, 'data')[0]!
  spoil(pack)
  expect((await restore()).problem).toContain('add --partial')
  expect(await s1.warnings()).toEqual(['volume-backup-damaged'])
  expect(await restore({ isPartial: true })).toMatchObject({ files: ['orders'], leftOut: { paths: ['my "photo"'] } })
  expect((await lab.backUp(claim)).consistency).toBe('consistent')
  expect([await s1.warnings(), (await verify()).damage]).toEqual([[], undefined])
  for (const { id } of await listed()) expect((await restore({ id })).files).toEqual(both)
})

test('a backup that cannot be healed is marked, gives its intact files, and ages out', async () => {
  const { claim, folder, restore, verify, listed } = await backedUpVolume('lost')
  const [lostPack] = lab.stored(claim, 'data')
  writeFileSync(join(folder, 'later'), 'tuesday')
  await lab.backUp(claim)
  rmSync(lostPack!)
  rmSync(join(folder, 'my "photo"'))
  writeFileSync(join(folder, 'orders'), 'wednesday')
  expect((await verify()).damage).toContain('does not exist')
  await lab.backUp(claim)
  const backups = await listed()
  expect(backups.map(({ damage }) => damage)).toEqual([undefined, 'certain', 'certain'])
  expect([await verify(), await s1.warnings()]).toMatchObject([{ incomplete: 2 }, []])
  const { id } = backups[1]!
  expect((await restore({ id })).problem).toContain('add --partial')
  expect(await restore({ id, isPartial: true })).toMatchObject({ files: ['later'], leftOut: { paths: both } })
  await storeSettings(lab.client, { keep: '1' })
  for (let round = 0; round < 3; round++) await lab.backUp(claim)
  await storeSettings(lab.client, { keep: '7' })
  const { damage, incomplete } = await verify()
  expect([damage, incomplete]).toEqual([undefined, 0])
})

test.each([
  ['index', 0],
  ['snapshots', 0],
  ['data', 1],
])('damage to %s (file %d) is found and repaired', async (type, position) => {
  const { claim, restore, verify } = await backedUpVolume(type)
  spoil(lab.stored(claim, type)[position]!)
  expect((await verify()).damage).toBeString()
  expect((await lab.backUp(claim)).consistency).toBe('consistent')
  expect([(await verify()).damage, await s1.warnings()]).toEqual([undefined, []])
  for (const node of ['s1', 's2']) rmSync(join(lab.root, node, 'worker/backup/cache'), { recursive: true })
  expect((await restore()).files).toEqual(both)
})

test('a damaged index does not hide a damaged pack from the repair', async () => {
  const { claim, restore, verify } = await backedUpVolume('hidden')
  for (const type of ['index', 'data']) spoil(lab.stored(claim, type)[0]!)
  expect((await verify()).damage).toBeString()
  await lab.backUp(claim)
  expect((await restore()).files).toEqual(both)
})

test.each([
  ['small', 1e5],
  ['large', 2e7],
])('a partial restore leaves out every hard link to a %s damaged file', async (name, sizeBytes) => {
  const { claim, folder, restore } = await backedUpVolume(name, sizeBytes)
  linkSync(join(folder, 'my "photo"'), join(folder, 'same'))
  await lab.backUp(claim)
  spoil(lab.stored(claim, 'data')[0]!)
  expect(await restore({ isPartial: true })).toMatchObject({
    files: ['orders'],
    leftOut: { paths: ['my "photo"', 'same'] },
  })
})

test('the weekly checks reach every file, without a new backup', async () => {
  for (const name of ['spoiled', 'lost', 'index', 'snapshots', 'data', 'hidden', 'small', 'large'])
    await s1.admin.call(forgetCall, { claim: `shop/${name}`, keep: 0 })
  const { claim } = await backedUpVolume('idle')
  const pack = lab.stored(claim, 'data')[0]!
  spoil(pack)
  const record = () => JSON.parse(readFileSync(join(pack, '../../../_check'), 'utf8'))
  let weeks = 0
  while (!record().damage && ++weeks <= 8) {
    const { checkedMs } = record()
    lab.time.aheadMs += 7.1 * 24 * 3600_000
    await s1.admin.call(volumeScheduleCall, { rate: `${100 + weeks}M` })
    await until('the next check', () => record().checkedMs !== checkedMs, 120_000)
  }
  // restic assigns a pack to a slice by the first byte of its name.
  expect(weeks).toBe((Number.parseInt(basename(pack).slice(0, 2), 16) % 8) + 1)
  expect(await s1.warnings()).toEqual(['volume-backup-damaged'])
  await s1.admin.call(forgetCall, { claim, keep: 0 })
  expect(await s1.warnings()).toEqual([])
})
