/** The container runtime through an upgrade from the last release, and a rollback. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { runtimeProcesses } from '../../agent/worker/runtime/runtime-processes.ts'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { crashContainers, runningSince } from '../lab/runtime-view.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

const old = await releaseExecutable()
let lab: Lab
let server: Server

beforeAll(async () => {
  lab = await Lab.forTest('runtime')
  server = await lab.server('one', { executable: old, images: ['busybox'], flags: ['--dht', 'none'] })
  await server.up()
  await start('kept', 'deleted')
  // From now on, only containerd has the image.
  await rm(join(server.dataDirectory, 'images'), { recursive: true })
}, 1_200_000)

afterAll(async () => {
  await lab?.close()
}, 180_000)

async function start(...names: string[]): Promise<void> {
  const spec = { mounts: [], terminationGracePeriodSeconds: 1 }
  const stdin = manifest(...names.map((name) => scriptPod(name, 'sleep 86400', spec)))
  await server.kubectl(['apply', '-f', '-'], { stdin })
  for (const name of names) await responds(name)
}

/** Checks exec and logs. */
async function responds(name: string): Promise<void> {
  const word = crypto.randomUUID()
  await until(`${name} responds`, () =>
    server
      .kubectl(['exec', name, '--', 'sh', '-c', `echo ${word} >/proc/1/fd/1`])
      .then(async () => (await server.kubectl(['logs', name])).includes(word))
      .catch(() => false),
  )
}

async function switchTo(executable: string): Promise<void> {
  await server.install(executable)
  await server.up()
}

test('the upgrade from the last release keeps containers and images', async () => {
  const before = await runningSince(server)
  await server.end('SIGTERM')
  await switchTo(builtExecutable)
  await responds('kept')
  expect(await runningSince(server)).toEqual(before)
  await server.kubectl(['delete', 'pod', 'deleted'])
  await start('new')
}, 300_000)

test('containers of both releases survive a restart of containerd while their shims are stalled', async () => {
  const pidsOf = (program: 'containerd' | 'containerd-shim-runc-v2') =>
    [...runtimeProcesses(program)]
      .filter(([, words]) => words[0]!.startsWith(`${server.dataDirectory}/`))
      .map(([pid]) => pid)
  const before = await runningSince(server)
  const [shims, [daemon]] = [pidsOf('containerd-shim-runc-v2'), pidsOf('containerd')]
  expect(shims).not.toBeEmpty()
  for (const pid of shims) process.kill(pid, 'SIGSTOP')
  process.kill(daemon!, 'SIGKILL')
  await until('containerd starts again', () => pidsOf('containerd').some((pid) => pid !== daemon))
  // The length of the stall, as on a busy SD card. By default containerd waits 5 s.
  await Bun.sleep(10_000)
  for (const pid of shims) process.kill(pid, 'SIGCONT')
  for (const name of ['kept', 'new']) await responds(name)
  expect(await runningSince(server)).toEqual(before)
}, 300_000)

test("a container restarts in a sandbox that has the last release's shim", async () => {
  await crashContainers(server)
  await server.kubectl([
    'wait',
    'pod/kept',
    '--for=jsonpath={.status.containerStatuses[0].restartCount}=1',
    '--timeout=90s',
  ])
  for (const name of ['kept', 'new']) await responds(name)
}, 300_000)

test('after a rollback, and after the next reboot, all pods start from the same images', async () => {
  await server.end('SIGTERM')
  await switchTo(old)
  for (const name of ['kept', 'new']) await responds(name)
  await server.powerOff()
  await switchTo(old)
  for (const name of ['kept', 'new']) await responds(name)
}, 300_000)
