/** A `copied` volume between two nodes. Databases, failover and power cuts are in test/storage/copied.long.ts. */
import { afterEach, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'
import { create, hasCopyOf, logged, sizedClaim, storageClass, volumesOf } from '../storage/copied-volumes.ts'

let lab: Lab | undefined
afterEach(() => lab?.close(), 120_000)

const pod = (name: string, script: string) =>
  scriptPod(name, script, {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
    restartPolicy: 'Never',
  })

test('a volume is copied, and a drain takes it along with its last write', async () => {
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
}, 400_000)
