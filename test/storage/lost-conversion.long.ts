import { afterEach, expect, test } from 'bun:test'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import { claimed, folderClaim, manifest, scriptPod } from '../lab/script-pod.ts'
import { until, untilEqual } from '../lab/until.ts'
import { append } from './appending-pod.ts'
import { create, sizedClaim } from './copied-volumes.ts'

let lab: Lab | undefined
afterEach(() => lab?.close(), 120_000)

test('a volume whose server is lost during a conversion is restored by following the advice', async () => {
  lab = await Lab.forTest('lostconv')
  const kept = await lab.publicServer('s1', 1, { images: ['busybox'] })
  const lost = await lab.publicServer('s2', 2, { images: ['busybox'] })
  const destination = join(kept.directory, 'usb')
  const flags = ['--site', 'shop', '--snapshots', destination]
  mkdirSync(destination)
  await kept.up(flags)
  await lost.start([...flags, '--join', await kept.token()])
  await lost.ready()

  // The pod ignores SIGTERM, so the conversion waits for it.
  const script = "trap '' TERM; cat /data/word 2>/dev/null || { echo kept >/data/word; echo empty; }; exec sleep 3600"
  const { spec } = scriptPod('app', script, {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
  })
  const labels = { app: 'app' }
  const template = {
    metadata: { labels },
    spec: { ...spec, restartPolicy: 'Always', terminationGracePeriodSeconds: 600 },
  }
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'app' },
    spec: { selector: { matchLabels: labels }, template },
  }
  const logs = () => kept.kubectl(['logs', 'app-0']).catch(() => '')
  const volumes = (...args: string[]) =>
    kept.skein(['volumes', ...args, '--data-dir', kept.dataDirectory]).then(({ stdout, stderr }) => stdout + stderr)
  await kept.kubectl(['cordon', 's1'])
  await kept.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(folderClaim('data'), set) })
  await untilEqual('the pod runs', logs, 'empty\n')
  await kept.kubectl(['uncordon', 's1'])
  await kept.ask('backup', 'take')
  await kept.ask('volumes', 'backup')

  const converting = volumes('convert', 'default/data', '--class', 'copied')
  await until('the pod is stopping', async () => (await kept.kubectl(['get', 'pods'])).includes('Terminating'))
  await until('the copy is placed', async () => (await volumes('list')).includes('s1 (incomplete)'))
  await lost.end('SIGKILL')
  await kept.ask('node', 'remove', 's2', '--drain', '--force', '--timeout', '1s')
  await converting

  expect(await volumes('restore', '--lost')).toContain('run skein volumes convert default/data --cancel first')
  await kept.ask('volumes', 'convert', 'default/data', '--cancel')
  await until('the volume is restored', async () => (await volumes('restore', '--lost')).includes('restored from'))
  await untilEqual('the pod has its data', logs, 'kept\n')
}, 600_000)

test("a backup from before a volume's move and its conversion is corrected by following the advice", async () => {
  lab = await Lab.forTest('lostmove')
  const kept = await lab.publicServer('s1', 1, { images: ['busybox'] })
  const lost = await lab.publicServer('s2', 2, { images: ['busybox'] })
  const file = (name: string) => join(kept.directory, name)
  const [destination, backup, key] = [file('usb'), file('backup'), file('key')]
  const flags = ['--site', 'shop', '--snapshots', destination]
  mkdirSync(destination)
  await kept.up([...flags, '--recovery-key-file', key])
  await lost.up([...flags, '--join', await kept.token()])
  await create(kept, sizedClaim('data', '32Mi', 'local-path'))
  await append('a', 'data', lost)
  await kept.ask('backup', 'take')
  await kept.ask('volumes', 'backup')
  await lost.end('SIGKILL')
  await kept.ask('node', 'remove', 's2', '--drain', '--force', '--timeout', '1s')
  await kept.ask('backup', 'save', backup)

  await kept.ask('volumes', 'restore', '--lost')
  await kept.ask('volumes', 'convert', 'default/data', '--class', 'copied')
  expect(await append('b', 'data', kept)).toBe('a b')
  await kept.end('SIGTERM')
  await kept.uninstall('--state')
  await kept.ask('backup', 'restore', backup, '--recovery-key-file', key, '--name', kept.name)
  await kept.up(flags)

  const refusal = await kept.skein(['volumes', 'restore', '--lost', '--data-dir', kept.dataDirectory])
  expect(refusal.stdout + refusal.stderr).toContain('skein volumes convert default/data --class')
  await kept.ask('volumes', 'convert', 'default/data', '--class', 'copied')
  expect(await append('c', 'data', kept)).toBe('a b c')
}, 600_000)
