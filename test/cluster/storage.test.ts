import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readdirSync, readFileSync, rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { output } from '../lab/command.ts'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'

let lab: Lab
let server: Server
let disk: SmallDisk
const keyFile = () => join(server.directory, 'recovery-key')
const remarks = async () => ((await server.status())?.remarks ?? []).join('\n')
const importBusybox = () => server.ask('images', 'import', ...makeImages(['busybox']))

beforeAll(async () => {
  lab = await Lab.forTest('storage')
  server = await lab.publicServer('s1', 1, { images: [] })
  // Snapshots are taken only while 500 MB are free.
  disk = await SmallDisk.mount(server.dataDirectory, 1000)
  await server.start(['--recovery-key-file', keyFile()])
  await server.ready()
  await server.writeKubeconfig()
}, 300_000)

afterAll(async () => {
  await server?.remove()
  await disk?.unmount()
  await lab?.close()
}, 300_000)

/** A pod adds a line to the file in the PVC `data`, and ends. */
async function write(line: string): Promise<void> {
  const mounts = [{ name: 'data', mountPath: '/data' }]
  const pod = scriptPod(line, `echo ${line} >> /data/file`, {
    restartPolicy: 'Never',
    volumes: [claimed('data')],
    mounts,
  })
  await server.kubectl(['create', '-f', '-'], { stdin: manifest(pod) })
  await server.kubectl(['wait', '--for=jsonpath={.status.phase}=Succeeded', `pod/${line}`, '--timeout=150s'])
}

test('after the restore of an older snapshot, later snapshots stay and a later volume can be got back', async () => {
  const { snapshots, volumes } = dataDirectoryAt(server.dataDirectory)
  const held = () => readdirSync(snapshots).filter((name) => name.endsWith('Z.snapshot'))
  await server.ask('backup', 'schedule', '--keep', '1')
  await server.ask('backup', 'take')
  await server.ask('backup', 'schedule', '--keep', '3')
  await importBusybox()
  await server.kubectl(['create', '-f', '-'], { stdin: manifest(claim('data')) })
  await write('before')
  await server.ask('backup', 'take')
  const before = held().sort()
  const [folder] = readdirSync(volumes) as [string]

  await server.end('SIGTERM')
  await server.uninstall('--data')
  await server.ask('backup', 'restore', join(snapshots, before[0]!), '--recovery-key-file', keyFile(), '--name', 's1')
  await server.start()
  await server.ready()
  await server.writeKubeconfig()
  await until('a new snapshot is reported', async () => (await server.status())?.snapshots?.surplus === 1)
  expect(held().sort()).toEqual([...before, expect.any(String)])
  await server.ask('backup', 'schedule', '--prune')
  expect(held()).toHaveLength(1)

  expect(await remarks()).toContain(`${folder} (PVC default/data)`)
  expect(await server.ask('volumes', 'list')).toMatch(/orphaned +default\/data/)
  expect(await server.kubectl(['get', '--raw', '/metrics'])).toContain('skein_volume_folders{state="orphaned"} 1')
  await server.kubectl(['create', '-f', '-'], { stdin: await server.ask('volumes', 'manifest', folder) })
  await importBusybox()
  await write('after')
  expect(readFileSync(join(volumes, folder, 'file'), 'utf8')).toBe('before\nafter\n')
  expect(await remarks()).not.toContain(folder)
  expect(await server.ask('images', 'list')).toMatch(/^skein.local\/busybox:1 +\w{12} .* imported +yes$/m)
  expect(await messageOf(server.ask('images', 'remove', 'skein.local/busybox:1'))).toContain('is in use')
}, 300_000)

test('a node starts on a disk with no free byte, and takes its reserve back when there is room', async () => {
  await server.end('SIGTERM')
  const filler = join(server.dataDirectory, 'filler')
  const { bavail, bsize } = statfsSync(server.dataDirectory)
  await output(['fallocate', '-l', `${bavail * bsize - 1e6}`, filler])
  await disk.fill()
  try {
    await server.start()
    await server.ready()
    await server.kubectl(['create', 'configmap', 'written'])
    await until('status warns', async () => (await remarks()).includes('reserve'))
  } finally {
    rmSync(filler)
    await disk.free()
  }
  await until('the warning is gone', async () => !(await remarks()).includes('reserve'))
  expect(readdirSync(join(server.dataDirectory, 'run/reserve'))).toHaveLength(64)
}, 300_000)
