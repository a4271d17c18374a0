/**
 * `scripts/bench volume-snapshots [--files N] [--megabytes N] [--only this|before]`: what a `copied` volume's snapshots, clones, backups
 * and copies cost, with many small files and with one large file. This build and the last release run one after the other, each on two
 * servers. This build's mirror is also resynchronized, and compared with the last release's copy, because that release's mirrors need DRBD.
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
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'
import { create, imagesOn, logged, sizedClaim, storageClass, volumesOf } from './copied-volumes.ts'
import { newestVersionsOn } from './stored-snapshots.ts'

const { values } = parseArgs({
  options: {
    files: { type: 'string', default: '200000' },
    megabytes: { type: 'string', default: '5000' },
    only: { type: 'string' },
  },
})
const limitMs = 1800_000
/** The last release reserves 2.5 times a PVC's size. On a sparse disk, that takes none of the machine's space. */
const diskMb = 60_000

/** Python that writes a piece of data that does not compress into the folder `root`, and the number of pieces. */
interface Content {
  pieces: number
  write: string
}

const contents: Record<string, Content> = {
  'small files': {
    pieces: Number(values.files),
    write: `os.makedirs(f'{root}/{n // 1000}', exist_ok=True); open(f'{root}/{n // 1000}/{n}', 'wb').write(os.urandom(3000))`,
  },
  'one file': {
    pieces: Number(values.megabytes),
    write: `file = os.open(f'{root}/large', os.O_WRONLY | os.O_CREAT); os.pwrite(file, os.urandom(10**6), n * 10**6); os.close(file)`,
  },
}

/** Appends and syncs until its input ends, and prints its longest wait in milliseconds. */
const writer = `import os, select, sys, time
file, longest = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT), 0
while not select.select([0], [], [], 0.005)[0]:
  start = time.monotonic(); os.write(file, b'x' * 200); os.fsync(file); longest = max(longest, time.monotonic() - start)
print(longest * 1000)`

type Figures = Record<string, number>

async function seconds(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return (performance.now() - startMs) / 1000
}

const secondsUntil = (what: string, holds: () => Promise<boolean>): Promise<number> =>
  seconds(() => until(what, () => Bun.sleep(200).then(holds), limitMs))

/** The first server runs, and the second has not joined yet. */
async function withServers(
  executable: string,
  use: (s1: Server, s2: Server, destination: string) => Promise<Figures>,
): Promise<Figures> {
  const lab = await Lab.forTest('snapshots')
  const servers: Server[] = []
  try {
    const prepare = async (server: Server): Promise<void> => {
      server.disk = await SmallDisk.mount(server.dataDirectory, diskMb, ['-E', 'assume_storage_prezeroed=1'])
      servers.push(server)
    }
    const equipment = { executable, images: ['busybox'], flags: ['--dht', 'none'], prepare }
    const [s1, s2] = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
    const destination = join(s1.directory, 'usb')
    mkdirSync(destination)
    await s1.start(['--recovery-key-file', join(s1.directory, 'recovery-key'), '--snapshots', destination])
    await s1.ready()
    await s1.writeKubeconfig()
    await s1.ask('volumes', 'definitions')
    return await use(s1, s2, destination)
  } finally {
    for (const server of servers) {
      // A power cut would mount the disk again.
      const { disk } = server
      server.disk = undefined
      await server.powerOff()
      await disk?.detach()
    }
    await lab.close()
  }
}

/** Returns the volume's folder on the server. */
async function createVolume(server: Server, className: string): Promise<string> {
  const pod = scriptPod('app', 'echo up; sleep 9999', {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
    nodeSelector: { 'kubernetes.io/hostname': server.name },
  })
  await create(server, sizedClaim('data', '6Gi', className), pod)
  await logged(server, 'app', /up\n/)
  return join(imagesOn(server)[0]!, 'data')
}

const python = (folder: string, script: string): Promise<string> =>
  output(
    ['sh', '-c', 'python3 -c "$0" "$1" && sync -f "$1"', `import os, sys\nroot = sys.argv[1]\n${script}`, folder],
    {
      timeoutMs: limitMs,
    },
  )

const writePieces = (folder: string, { pieces, write }: Content, step: number): Promise<string> =>
  python(folder, `for n in range(0, ${pieces}, ${step}): ${write}`)

/** The server loses power, and a fiftieth of the data changes before it starts again. */
async function missChanges(server: Server, folder: string, content: Content): Promise<void> {
  await server.powerOff()
  await writePieces(folder, content, 50)
  await server.start()
}

function measureCopy(executable: string, content: Content): Promise<Figures> {
  return withServers(executable, async (s1, s2, destination) => {
    await create(s1, storageClass('often', { every: '2s', rate: '10Gi' }))
    const data = await createVolume(s1, 'often')
    const volumes = async (...args: string[]): Promise<void> => {
      const { exitCode, stderr } = await s1.skein(['volumes', ...args, '--data-dir', s1.dataDirectory], {
        timeoutMs: limitMs,
      })
      if (exitCode !== 0) throw new Error(stderr)
    }
    const figures: Figures = { 'fill, s': await seconds(() => writePieces(data, content, 1)) }
    figures['backup, s'] = await seconds(() => volumes('backup', 'default/data'))
    await output(['find', destination, '-mindepth', '1', '-delete'])

    await s2.start(['--join', await s1.token()])
    await s2.ready()
    const newestOn = async (server: Server): Promise<string | undefined> => (await newestVersionsOn(server))[0]
    const differsFrom = async (version?: string): Promise<boolean> => ((await newestOn(s2)) ?? version) !== version
    figures['first copy, s'] = await secondsUntil('s2 has a copy', differsFrom)
    // The uplink has received the first copy.
    const sentBytes = async (): Promise<number> => {
      const links: { stats64: { rx: { bytes: number } } }[] = JSON.parse(
        await s2.host.output(['ip', '-json', '-stats', 'link']),
      )
      return Math.max(...links.map(({ stats64 }) => stats64.rx.bytes))
    }
    const [first, before] = [await newestOn(s2), await sentBytes()]
    await python(
      data,
      `file = open(f'{root}/' + ('large' if os.path.exists(f'{root}/large') else '0/0'), 'r+b'); file.write(os.urandom(1000)); file.close()`,
    )
    await secondsUntil('the change is copied', () => differsFrom(first))
    figures['copy of 1 kB, kB'] = ((await sentBytes()) - before) / 1000

    const second = await newestOn(s2)
    await missChanges(s2, data, content)
    figures['resync, s'] = await secondsUntil('the copy has caught up', () => differsFrom(second))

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
  })
}

function measureMirror(content: Content): Promise<Figures> {
  return withServers(builtExecutable, async (s1, s2) => {
    await s2.start(['--join', await s1.token()])
    await s2.ready()
    const data = await createVolume(s1, 'mirrored')
    const isCurrent = async (): Promise<boolean> => (await volumesOf(s1))[0]!.status.mirror?.state === 'current'
    await secondsUntil('the mirror is current', isCurrent)
    await writePieces(data, content, 1)
    // The fill's write intents are cleared after two sweeps, and would otherwise count as changes.
    await Bun.sleep(15_000)
    await missChanges(s2, data, content)
    return { "a mirror's resync, s": await secondsUntil('the mirror is current again', isCurrent) }
  })
}

const summary: string[] = []
for (const [name, content] of Object.entries(contents)) {
  const own =
    values.only === 'before'
      ? {}
      : { ...(await measureCopy(builtExecutable, content)), ...(await measureMirror(content)) }
  const before = values.only === 'this' ? {} : await measureCopy(await releaseExecutable(), content)
  for (const figure of Object.keys({ ...own, ...before })) {
    const [a = NaN, b = NaN] = [own[figure], before[figure.replace("a mirror's ", '')]]
    console.log(`${name}, ${figure}: ${a.toFixed(2)}, before ${b.toFixed(2)}, load ${loadavg()[0]!.toFixed(1)}`)
    summary.push(`${name} ${figure.split(',')[0]} ${(a / b).toFixed(2)}`)
  }
}
console.log(`volume-snapshots: ${summary.join(', ')}`)
