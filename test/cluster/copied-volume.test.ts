/** A `copied` volume between two nodes. Databases and failover are in test/storage/copied.long.ts. */
import { afterEach, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'
import { createBtrfsVolume } from '../storage/btrfs-volume.ts'
import { create, imagesOn, logged, sizedClaim, storageClass, volumesOf } from '../storage/copied-volumes.ts'
import { hasCopyOf } from '../storage/stored-snapshots.ts'

let lab: Lab | undefined
afterEach(() => lab?.close(), 120_000)

const pod = (name: string, script: string) =>
  scriptPod(name, script, {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
    restartPolicy: 'Never',
  })

/** Writes for another second after SIGTERM. */
const ticks = `touch /data/ticks; echo found $(wc -l </data/ticks); left=-1; trap left=10 TERM
while [ $left != 0 ]; do left=$((left - 1)); echo >>/data/ticks; wc -l </data/ticks; usleep 100000; done`
const ticker = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'ticker' },
  spec: {
    selector: { matchLabels: { app: 'ticker' } },
    template: {
      metadata: { labels: { app: 'ticker' } },
      spec: scriptPod('', ticks, { mounts: [{ name: 'old', mountPath: '/data' }], volumes: [claimed('old')] }).spec,
    },
  },
}

test('a volume is copied, follows a drain and returns from the trash, and a btrfs volume becomes ext4', async () => {
  lab = await Lab.forTest('volc')
  const equipment = { images: ['busybox'], flags: ['--dht', 'none'] }
  const [s1, s2] = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
  await s1.up()
  const writer = pod(
    'writer',
    'trap "echo last >>/data/words; exit" TERM; echo first >/data/words; echo written; sleep 3600 & wait',
  )
  writer.spec!.nodeSelector = { 'kubernetes.io/hostname': 's1' }
  await create(s1, storageClass('often', { every: '2s' }), sizedClaim('data', '32Mi', 'often'), writer)
  await s2.start(['--join', await s1.token()])
  await logged(s1, 'writer', /written/, 100_000)
  await until('s2 has a copy', () => hasCopyOf(s2, 'words'))

  await s1.kubectl(['drain', 's1', '--force'])
  expect(await volumesOf(s1)).toMatchObject([{ status: { primary: 's2' } }])
  await create(s1, pod('reader', 'echo read $(cat /data/words)'))
  expect((await logged(s1, 'reader', /read (.*)/, 100_000))[1]).toBe('first last')
  expect(await volumesOf(s1)).toMatchObject([{ status: { primary: 's2', copies: ['s1'] } }])

  await s1.kubectl(['delete', 'pod/reader', 'pvc/data'])
  await until('the trash holds no mount', () => [s1, s2].every((server) => imagesOn(server).length === 0), 100_000)
  await until('the PV is gone', async () => (await s1.kubectl(['get', 'pv', '-o', 'name'])) === '')
  await s1.ask('volumes', 'undelete', 'default/data')
  const again = pod('again', 'echo scratch >/work/file; echo read $(cat /data/words)')
  again.spec!.containers[0]!.volumeMounts!.push({ name: 'work', mountPath: '/work' })
  again.spec!.volumes!.push({ name: 'work', ephemeral: { volumeClaimTemplate: { spec: claim('work').spec! } } })
  await create(s1, again)
  expect((await logged(s1, 'again', /read (.*)/, 100_000))[1]).toBe('first last')
  for (const server of [s1, s2]) await until('both have the data again', () => hasCopyOf(server, 'words'), 100_000)
  const scratch = await s1.kubectl(['get', 'pvc/again-work', '-o', 'jsonpath={.spec.volumeName}'])
  await s1.kubectl(['delete', 'pod/again'])
  await until('the scratch PV is gone', async () => !(await s1.kubectl(['get', 'pv'])).includes(scratch), 100_000)
  expect(await s1.ask('volumes', 'list')).not.toContain(scratch)

  await s1.kubectl(['uncordon', 's1'])
  await createBtrfsVolume(s1, 'old')
  await create(s1, ticker)
  await logged(s1, 'ticker-0', /found 0\n/, 100_000)
  const untilStopped = s1.kubectl(['logs', '--follow', 'ticker-0'], { timeoutMs: 200_000 })
  await s2.ask('volumes', 'convert', 'default/old')
  const [, written] = /(\d+)\n$/.exec(await untilStopped)!
  await logged(s1, 'ticker-0', new RegExp(`found ${written}\n`), 100_000)
  expect(await s1.kubectl(['exec', 'ticker-0', '--', 'grep', ' /data ', '/proc/mounts'])).toContain('ext4')
  const old = () => s1.kubectl(['get', 'volumes.skein.local/pvc-old', '-o', 'jsonpath={.status.trashedAt}'])
  await until('the btrfs volume is in the trash', async () => (await old()) !== '')
}, 400_000)
