/** A volume is backed up with a snapshot and outlives its server. Databases, SFTP and S3 are in test/outside/volume-backup.long.ts. */
import { afterEach, expect, test } from 'bun:test'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import { untilEqual } from '../lab/until.ts'

let lab: Lab | undefined
afterEach(() => lab?.close(), 120_000)

test('the recovery key and the destination bring back a pod with its data', async () => {
  lab = await Lab.forTest('volb')
  const server = await lab.server('s1', { images: ['busybox'], flags: ['--dht', 'none'] })
  const destination = join(server.directory, 'usb')
  const recoveryKey = ['--recovery-key-file', join(server.directory, 'recovery-key')]
  const logs = () => server.kubectl(['logs', 'app']).catch(() => '')
  mkdirSync(destination)
  await server.start([...recoveryKey, '--snapshots', destination])
  await server.ready()
  await server.writeKubeconfig()
  const pod = scriptPod('app', 'cat /data/word 2>/dev/null || echo empty; exec sleep 3600', {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
  })
  pod.metadata!.annotations = { 'pre.hook.backup.velero.io/command': '["sh", "-c", "echo kept >/data/word"]' }
  await server.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(claim('data'), pod) })
  await untilEqual('the pod runs', logs, 'empty\n')

  await server.ask('backup', 'take')
  expect(await server.ask('backup', 'schedule', '--volumes')).toContain(
    'volumes are backed up with each cluster backup',
  )
  const consistency = 'jsonpath={..annotations.skein\\.local/last-backup-consistency}'
  await untilEqual('the volume is backed up', () => server.kubectl(['get', 'pv', '-o', consistency]), 'consistent')
  await server.ask('backup', 'take')

  await server.end('SIGTERM')
  await server.uninstall('--state')
  for (const lost of ['worker/storage', 'worker/backup', 'worker/logs', 'snapshots']) {
    rmSync(join(server.dataDirectory, lost), { recursive: true, force: true })
  }
  await server.ask('backup', 'restore', destination, '--name', 's1', ...recoveryKey)
  await server.start(['--snapshots', destination])
  await server.ready()
  // The pod reads the file only once, so it would print "empty" had it started before the restore.
  await untilEqual('the pod has its data', logs, 'kept\n')
}, 400_000)
