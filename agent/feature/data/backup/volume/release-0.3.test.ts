import { expect, test } from 'bun:test'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { listBackupsCall, restoreCall } from './model/rpc.ts'
import { backupLab } from './test/backup-lab.ts'

/** Three backups of shop/data, in this order: `monday`, `future` with the clock 200 years ahead, and `tuesday`. */
const fixture = join(import.meta.dir, '../../../../../test/fixtures/volume-backups-0.3.0.tar.gz')

test('backups of release 0.3.0 restore, and neither a future date nor a re-created namespace goes unnoticed', async () => {
  const lab = await backupLab(await Bun.$`tar -xzOf ${fixture} ./keys.json`.json())
  await using _ = { [Symbol.asyncDispose]: lab.close }
  await Bun.$`tar -xzf ${fixture} -C ${lab.destination}`
  const claim = 'shop/data'
  const restore = async (to: string, more: object) =>
    (await lab.s1.run(restoreCall, { claim, to, ...more }))[0]!.problem ??
    readFileSync(join(await lab.folderOf(to), 'word'), 'utf8')
  const asOfMs = Date.parse('2026-06-03')
  expect(await restore('a', {})).toContain('dated in the future')
  expect(await restore('a', { asOfMs })).toContain('was created again')
  expect(await restore('a', { asOfMs, allowsRecreatedNamespace: true })).toBe('tuesday')

  writeFileSync(join(await lab.addVolume('data', 's1'), 'word'), 'today')
  const { time } = await lab.backUp(claim)
  const { backups } = (await lab.s1.admin.call(listBackupsCall, { claim }))!
  expect([backups.length, backups[0]!.time]).toEqual([4, time])
}, 120_000)
