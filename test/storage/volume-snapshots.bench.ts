/**
 * `scripts/bench snapshots [--files N] [--megabytes N] [--only this|before]`: what a `copied` volume's snapshots, clones, backups and
 * copies cost, with many small files and with one large file. This build and the last release run one after the other, each on two servers.
 */
import '../lab/needs-root.ts'
import { mkdirSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { snapshotApiVersion } from '../../agent/feature/data/volumes/snapshot/kinds.ts'
import { output } from '../lab/command.ts'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'
import { create, imagesOn, logged, sizedClaim, storageClass } from './copied-volumes.ts'
import { newestVersionsOn } from './stored-snapshots.ts'

const { values } = parseArgs({
  options: {
    files: { type: 'string', default: '200000' },
    megabytes: { type: 'string', default: '5000' },
    only: { type: 'string' },
  },
})
const limitMs = 1800_000

/** Each fills the folder `sys.argv[1]` with data that does not compress. */
const contents = {
  'small files': `for n in range(${values.files}):
  os.makedirs(f'{sys.argv[1]}/{n // 1000}', exist_ok=True)
  open(f'{sys.argv[1]}/{n // 1000}/{n}', 'wb').write(os.urandom(3000))`,
  'one file': `file = open(f'{sys.argv[1]}/large', 'wb')
for n in range(${values.megabytes}): file.write(os.urandom(10**6))`,
}

/** Appends and syncs until its input ends, and prints its longest wait in milliseconds. */
const writer = `import os, select, sys, time
file, longest = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT), 0
while not select.select([0], [], [], 0.005)[0]:
  start = time.monotonic(); os.write(file, b'x' * 200); os.fsync(file); longest = max(longest, time.monotonic() - start)
print(longest * 1000)`

async function seconds(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return (performance.now() - startMs) / 1000
}

async function measure(executable: string, content: string): Promise<Record<string, number>> {
  const lab = await Lab.forTest('snapshots')
  try {
    const equipment = { executable, images: ['busybox'], flags: ['--dht', 'none'] }
    const [s1, s2] = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
    const destination = join(s1.directory, 'usb')
    mkdirSync(destination)
    await s1.start(['--recovery-key-file', join(s1.directory, 'recovery-key'), '--snapshots', destination])
    await s1.ready()
    await s1.writeKubeconfig()
    await s1.ask('volumes', 'definitions')
    const pod = scriptPod('app', 'echo up; sleep 9999', {
      mounts: [{ name: 'data', mountPath: '/data' }],
      volumes: [claimed('data')],
    })
    await create(s1, storageClass('often', { every: '2s', rate: '10Gi' }), sizedClaim('data', '6Gi', 'often'), pod)
    await logged(s1, 'app', /up\n/)
    const data = join(imagesOn(s1)[0]!, 'data')
    const python = (script: string) =>
      output(['sh', '-c', 'python3 -c "$0" "$1" && sync -f "$1"', `import os, sys\n${script}`, data], {
        timeoutMs: limitMs,
      })
    const volumes = async (...args: string[]): Promise<void> => {
      const { exitCode, stderr } = await s1.skein(['volumes', ...args, '--data-dir', s1.dataDirectory], {
        timeoutMs: limitMs,
      })
      if (exitCode !== 0) throw new Error(stderr)
    }
    const figures: Record<string, number> = { 'fill, s': await seconds(() => python(content)) }
    figures['backup, s'] = await seconds(() => volumes('backup', 'default/data'))
    await output(['find', destination, '-mindepth', '1', '-delete'])

    await s2.start(['--join', await s1.token()])
    await s2.ready()
    const newest = async (): Promise<string | undefined> => (await Bun.sleep(200).then(() => newestVersionsOn(s2)))[0]
    figures['first copy, s'] = await seconds(() =>
      until('s2 has a copy', async () => (await newest()) !== undefined, limitMs),
    )
    // The uplink has received the first copy.
    const sentBytes = async (): Promise<number> => {
      const links: { stats64: { rx: { bytes: number } } }[] = JSON.parse(
        await s2.host.output(['ip', '-json', '-stats', 'link']),
      )
      return Math.max(...links.map(({ stats64 }) => stats64.rx.bytes))
    }
    const [version, before] = [await newest(), await sentBytes()]
    await python(
      `file = open(f'{sys.argv[1]}/' + ('large' if os.path.exists(f'{sys.argv[1]}/large') else '0/0'), 'r+b'); file.write(os.urandom(1000)); file.close()`,
    )
    await until('the change is copied', async () => (await newest()) !== version, limitMs)
    figures['copy of 1 kB, kB'] = ((await sentBytes()) - before) / 1000

    const writing = Bun.spawn(['python3', '-c', writer, join(data, 'log')], { stdin: 'pipe' })
    figures['snapshot, s'] = await seconds(async () => {
      const spec = { source: { persistentVolumeClaimName: 'data' } }
      await create(s1, { apiVersion: snapshotApiVersion, kind: 'VolumeSnapshot', metadata: { name: 'one' }, spec })
      await s1.kubectl(['wait', 'volumesnapshot/one', '--for=jsonpath={.status.readyToUse}=true', '--timeout=60s'])
    })
    await writing.stdin.end()
    figures["a writer's pause, ms"] = Number(await writing.stdout.text())
    figures['clone, s'] = await seconds(() => volumes('clone', 'default/data', '--to', 'clone'))
    return figures
  } finally {
    await lab.close()
  }
}

const summary: string[] = []
for (const [name, content] of Object.entries(contents)) {
  const own = values.only === 'before' ? {} : await measure(builtExecutable, content)
  const before = values.only === 'this' ? {} : await measure(await releaseExecutable(), content)
  for (const figure of Object.keys({ ...own, ...before })) {
    const [a = NaN, b = NaN] = [own[figure], before[figure]]
    console.log(`${name}, ${figure}: ${a.toFixed(2)}, before ${b.toFixed(2)}, load ${loadavg()[0]!.toFixed(1)}`)
    summary.push(`${name} ${figure.split(',')[0]} ${(a / b).toFixed(2)}`)
  }
}
console.log(`snapshots: ${summary.join(', ')}`)
