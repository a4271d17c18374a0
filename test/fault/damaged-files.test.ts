/** A server repairs its container runtime without a registry, a neighbour or an image archive. */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Damage, type DerivedKind, damageDerived } from '../lab/faults/stored-files.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { Ledger } from './damaged-ledger.ts'

setDefaultTimeout(600_000)

let lab: Lab
let server: Server
let ledger: Ledger

beforeAll(async () => {
  lab = await Lab.forTest('damaged')
  server = await lab.publicServer('s1', 1, { images: [] })
  await server.up()
  ledger = new Ledger(server, (args, stdin) => server.kubectl(args, { stdin }))
  await ledger.install()
})
afterAll(() => lab.close())

const warnings = async (): Promise<string> =>
  ((await server.status())?.warnings ?? []).map(({ line }) => line).join('\n')

async function cutPower(kind: DerivedKind, damage: Damage, alsoZeroed?: DerivedKind): Promise<void> {
  await server.powerOff()
  if (alsoZeroed) damageDerived(server.dataDirectory, alsoZeroed, 'zeroed')
  expect(damageDerived(server.dataDirectory, kind, damage)).toBeGreaterThan(0)
  await server.start()
}

test('an emptied database is rebuilt, and the imported image survives', async () => {
  await cutPower('runtime-database', 'emptied')
  await ledger.expectWhole()
  expect(await warnings()).toContain('meta.db is missing or empty')
  expect(await server.ask('images', 'list')).toMatch(/busybox.*imported/)
  expect(readdirSync(join(server.dataDirectory, 'worker/damaged-runtime'))).toEqual([])
})

test('lost layer directories are unpacked again', async () => {
  await cutPower('unpacked-layers', 'deleted', 'container-state')
  await ledger.expectWhole()
  expect(await warnings()).toContain('were lost')
})

test('a deleted container log is opened again', async () => {
  const logs = join(server.dataDirectory, 'worker/logs')
  const folder = join(logs, readdirSync(logs).find((name) => name.startsWith('default_ledger'))!, 'main')
  rmSync(folder, { recursive: true })
  await until('the log has new lines', async () =>
    (await ledger.kubectl(['logs', 'deployment/ledger']).catch(() => '')).includes('alive'),
  )
})

test('a rebuild under running pods stops them first, and a pod that must not restart is not run again', async () => {
  await server.kubectl([
    'run',
    'once',
    '--image=skein.local/busybox:1',
    '--restart=Never',
    '--',
    'sleep',
    `${process.pid}000`,
  ])
  await server.kubectl(['wait', '--for=condition=Ready', '--timeout=2m', 'pod/once'])
  const pidsOf = (text: string): string[] =>
    readdirSync('/proc').filter((pid) => {
      try {
        return readFileSync(`/proc/${pid}/cmdline`, 'latin1').includes(text)
      } catch {
        // It is no process, or has exited.
        return false
      }
    })
  const [once] = pidsOf(`sleep\0${process.pid}000`)
  const [containerd] = pidsOf(`${server.dataDirectory}/worker/containerd-`)
  damageDerived(server.dataDirectory, 'snapshotter-database', 'zeroed')
  process.kill(Number(containerd), 'SIGKILL')
  await server.kubectl(['wait', '--for=jsonpath={.status.reason}=ContainerStatusUnknown', '--timeout=3m', 'pod/once'])
  expect(existsSync(`/proc/${once}/exe`)).toBe(false)
  await ledger.expectWhole()
})

test('a node that can create no sandbox is not ready until it can again', async () => {
  const file = join(server.dataDirectory, 'network/cni/10-skein.conflist')
  const text = readFileSync(file, 'utf8')
  const network = JSON.parse(text)
  writeFileSync(file, JSON.stringify({ ...network, plugins: [{ ...network.plugins[0], ipam: { type: 'absent' } }] }))
  await server.kubectl(['run', 'new', '--image=skein.local/busybox:1', '--', 'sleep', '9999'])
  await until(
    'the node gives the reason',
    async () => (await server.kubectl(['describe', 'node/s1'])).includes('cannot create a sandbox'),
    240_000,
  )
  writeFileSync(file, text)
  await server.kubectl(['wait', '--for=condition=Ready', '--timeout=2m', 'node/s1'])
})

test('a fourth repair within an hour waits, and the node says why it is not ready', async () => {
  await cutPower('runtime-database', 'zeroed')
  await until('the node gives the reason', async () => (await warnings()).includes('after 3 repairs within an hour'))
  await server.kubectl(['wait', '--for=condition=Ready=False', '--timeout=2m', 'node/s1'])
})
