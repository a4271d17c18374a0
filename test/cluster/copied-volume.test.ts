/** A `copied` volume between two nodes. Databases and failover are in test/storage/copied.long.ts. */
import { afterEach, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'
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

test('a volume is copied, a drain takes it along with its last write, and it returns from the trash', async () => {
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
}, 400_000)
