/** The cluster's backup settings, in a cluster whose leader runs 0.3.0, which does not know them. */
import { afterAll, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'
import { OutsideHost } from './outside-host.ts'
import { serveS3 } from './s3-server.ts'

const equipment = { images: ['busybox'], flags: ['--dht', 'none'] }
let lab: Lab | undefined
let outside: OutsideHost | undefined

afterAll(async () => {
  await outside?.close()
  await lab?.close()
}, 300_000)

const untilSays = (text: string, command: () => Promise<string>) =>
  until(text, () => Bun.sleep(2000).then(async () => (await command().catch(String)).includes(text)), 300_000)

test('a node of 0.3.0 follows the schedule, and its volume reaches the destination', async () => {
  lab = await Lab.forTest('bkmix')
  outside = await OutsideHost.open(lab, [])
  const { url, credentials } = await serveS3(outside)
  const old = await lab.publicServer('old', 1, { ...equipment, executable: await releaseExecutable('0.3.0') })
  const current = await lab.publicServer('new', 2, equipment)
  await old.up()
  await current.up(['--join', await old.token()])

  await current.ask('backup', 'add-destination', url, '--credentials', outside.write('credentials', credentials))
  const patch = JSON.stringify({ data: { every: '6h', keep: '30', volumes: 'true' } })
  await old.kubectl(['-n', 'kube-system', 'patch', 'configmap', 'skein-backup', '-p', patch])
  await untilSays('every 6h; the newest 30 are kept\nvolumes are backed up', () => old.ask('snapshot', 'schedule'))
  await untilSays(url, () => old.ask('snapshot', 'list'))

  await old.kubectl(['cordon', 'new'])
  const pod = scriptPod('app', 'echo kept | tee /data/word; exec sleep 3600', {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
  })
  await old.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(claim('data'), pod) })
  await untilSays('kept', () => old.kubectl(['logs', 'app']))
  expect(await old.ask('volumes', 'backup')).toContain(url)
  await untilSays('-change.snapshot', () =>
    current.ask('backup', 'list', url, '--snapshots-credentials', outside!.path('credentials')),
  )

  expect(await current.ask('backup', 'remove-destination', url)).toContain('this was the last destination')
  await untilSays('backup-destination-lost', () => current.ask('status'))
}, 900_000)
