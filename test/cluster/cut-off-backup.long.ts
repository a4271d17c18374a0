import { afterEach, expect, test } from 'bun:test'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'
import { create, logged, sizedClaim, storageClass } from '../storage/copied-volumes.ts'

let lab: Lab | undefined
afterEach(() => lab?.close(), 120_000)

test('a node that is cut off continues its scheduled volume backups, and records them afterwards', async () => {
  lab = await Lab.forTest('cutb')
  const equipment = { images: ['busybox'], flags: ['--dht', 'none'] }
  const [office, shop] = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
  const usb = join(shop.directory, 'usb')
  const setLine = (state: string) => office.host.output(['ip', 'link', 'set', 'wan', state])
  const stored = (name: string) => [...new Bun.Glob(`*-volumes/default/${name}/*/snapshots/*`).scanSync(usb)].length
  const names = ['folder', 'image']
  mkdirSync(usb)
  await office.up()
  await shop.up(['--join', await office.token(), '--snapshots', usb])
  const pod = scriptPod('till', 'echo sold | tee /folder/sales /image/sales; exec sleep 3600', {
    mounts: names.map((name) => ({ name, mountPath: `/${name}` })),
    volumes: names.map(claimed),
    nodeSelector: { 'kubernetes.io/hostname': 's2' },
  })
  await create(office, storageClass('copies', {}), claim('folder'), sizedClaim('image', '32Mi', 'copies'), pod)
  await logged(office, 'till', /sold/, 100_000)
  await shop.ask('backup', 'schedule', '--every', '10s', '--keep', '1', '--volumes')

  await setLine('down')
  // The shop does not hear of this. The records that the office gets later must not come from new backups.
  await office.ask('backup', 'schedule', '--every', 'never')
  await shop.end('SIGTERM')
  const before = Math.max(...names.map(stored))
  const cutMs = Date.now()
  await shop.start(['--snapshots', usb])
  await until('both volumes have two more backups', () => names.every((name) => stored(name) >= before + 2), 200_000)
  expect((await shop.status())?.quorum?.hasQuorum).toBe(false)
  expect(await shop.ask('volumes', 'backups', 'default/image')).not.toContain('inconsistent')

  await setLine('up')
  const recorded = async () => {
    const times = await office.kubectl(['get', 'pv', '-o', 'jsonpath={..annotations.skein\\.local/last-backup}'])
    return times.split(' ').filter((time) => Date.parse(time) > cutMs).length === 2
  }
  await until('the office knows of the backups', recorded, 200_000)
  // The first backup stays for a day while the schedule is off.
  await shop.ask('backup', 'take')
  await until('the surplus is removed', () => stored('folder') <= Math.max(1, before) + 1)
}, 600_000)
