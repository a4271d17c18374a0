/** Shared shims under systemd with cgroup v2. */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { makeImages } from '../fixtures/images/make.ts'
import { Lab } from '../lab/lab.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(900_000)

/** An agent looks for orphaned shims 2 s and 10 s after its start, and logs nothing if it finds none. */
const orphanChecksMs = 20_000
let lab: Lab

beforeAll(async () => {
  lab = await Lab.forTest('shims')
})
afterAll(() => lab?.close())

async function start(server: Server, ...names: string[]): Promise<void> {
  const spec = { mounts: [], terminationGracePeriodSeconds: 1 }
  const stdin = manifest(...names.map((name) => scriptPod(name, 'exec sleep 86400', spec)))
  await server.kubectl(['apply', '-f', '-'], { stdin })
  await server.kubectl(['wait', '--for=condition=Ready', 'pod', ...names, '--timeout=150s'])
}

const restartCount = async (server: Server): Promise<number> =>
  Number(await server.kubectl(['get', 'pod', 'second', '-o', 'jsonpath={.status.containerStatuses[0].restartCount}']))

async function expectRunning(server: Server, restarts: number): Promise<void> {
  const responds = () => server.kubectl(['exec', 'second', '--', 'echo', 'alive']).then(Boolean, () => false)
  await until('the pod responds', async () => (await restartCount(server)) >= restarts && (await responds()))
  expect(await restartCount(server)).toBe(restarts)
}

test('under systemd, a shared shim survives a restart of the service, and its death leaves no process', async () => {
  const { router } = await (await lab.segment()).network('lan', 2, 'plain')
  const files = { '/var/lib/skein/images/busybox.tar': makeImages(['busybox'])[0]! }
  const server = await lab.realServer('real', router, 2, 10, { flags: ['--dht', 'none'], files })
  const pids = async (program: string) => (await server.machine.output(`pgrep -f '${program}'`)).trim().split('\n')
  await server.up()
  await start(server, 'first')
  await start(server, 'second')
  const shims = await pids('[c]ontainerd-shim')
  expect(shims).toHaveLength(1)
  await server.kubectl(['delete', 'pod', 'first'])
  await server.machine.output('systemctl restart skein')
  await server.ready()
  await Bun.sleep(orphanChecksMs)
  await expectRunning(server, 0)
  await server.machine.output(`kill -KILL ${shims[0]}`)
  await expectRunning(server, 1)
  expect(await pids('^sleep 86400')).toHaveLength(1)
})
