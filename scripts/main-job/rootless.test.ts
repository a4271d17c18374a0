import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasCapability } from '../../api/object/capabilities.ts'
import type { Node } from '../../api/schema/generated/types/core-v1.ts'
import { until } from '../../test/lab/until.ts'
import { RootlessNode } from './rootless-node.ts'

setDefaultTimeout(300_000)

// The space tests the quoting of the printed commands.
const cache = realpathSync(mkdtempSync(join(tmpdir(), 'skein demo-')))
const directory = join(cache, 'skein/rootless')
const nodes = [1, 2, 3].map((number) => new RootlessNode(directory, `node-${number}`))
const first = nodes[0]!
let printed = ''

const demo = (...flags: string[]): Bun.Subprocess<'ignore', 'pipe', 'pipe'> =>
  Bun.spawn([process.execPath, join(import.meta.dir, 'rootless.ts'), ...flags], {
    env: { XDG_CACHE_HOME: cache },
    stderr: 'pipe',
  })

/** The local addresses of a process's TCP and UDP sockets, in the kernel's hexadecimal notation. */
function socketAddresses(pid: number): string[] {
  const open = readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`)
    } catch {
      // It has just been closed.
      return []
    }
  })
  return readdirSync('/proc/net')
    .filter((name) => /^(tcp|udp)6?$/.test(name))
    .flatMap((name) => readFileSync(`/proc/net/${name}`, 'utf8').split('\n'))
    .map((line) => line.trim().split(/\s+/))
    .flatMap((columns) => (open.includes(`socket:[${columns[9]}]`) ? columns[1]! : []))
}

afterAll(() => {
  for (const node of nodes) node.kill()
  rmSync(cache, { recursive: true, force: true })
})

test('a second demo is refused while the first one starts, and Ctrl-C stops its nodes', async () => {
  const running = demo()
  try {
    await until('the first node responds', async () => (await first.status()) !== undefined)
    expect(await demo().stderr.text()).toContain('another scripts/quickstart is running')
  } finally {
    running.kill('SIGINT')
  }
  expect(await running.exited).toBe(130)
  expect(await first.status()).toBeUndefined()
})

test("the next run survives its leader's death, and says that no pod runs", async () => {
  const running = demo()
  printed = await running.stdout.text()
  expect([await running.stderr.text(), await running.exited]).toEqual(['', 0])
  expect(printed).toContain('admin: update configmaps default/prices')
  expect(printed.match(/reads coffee=3\.20/g)).toHaveLength(3)
  expect(printed).toContain('No pod runs')
})

test('the printed address and command work', async () => {
  expect((await fetch(/http:\S+/.exec(printed)![0])).status).toBe(200)
  const command = /Show the status: +(.*)/.exec(printed)![1]!
  expect(await Bun.$`sh -c ${command}`.text()).toMatch(/worker +disabled/)
})

test('no feature has failed, and no Node claims that it can run pods', async () => {
  for (const node of nodes) expect(await node.status()).toMatchObject({ ready: true, inactiveFeatures: [] })
  const { items } = await first.request<{ items: Node[] }>('GET', '/api/v1/nodes')
  expect(items).toHaveLength(3)
  for (const node of items) {
    expect(node.status?.conditions).toMatchObject([{ type: 'Ready', status: 'False', reason: 'WorkerDisabled' }])
    expect(hasCapability(node, 'volume-holder')).toBe(false)
  }
})

test('all sockets are on loopback', async () => {
  for (const node of nodes) {
    const addresses = socketAddresses((await node.status())!.pid)
    expect(addresses).not.toEqual([])
    expect(addresses.filter((address) => !/^(0100007F|0{24}01000000):/.test(address))).toEqual([])
  }
})

test('a node that may still have pods refuses --disable-worker', async () => {
  const third = nodes[2]!
  third.kill()
  mkdirSync(join(directory, third.name, 'data/worker/pods'))
  await expect(third.start()).rejects.toThrow('may still have pods')
})

test('--stop removes the nodes and their data', async () => {
  expect(await demo('--stop').exited).toBe(0)
  await expect(fetch(/http:\S+/.exec(printed)![0])).rejects.toThrow()
  expect(readdirSync(directory)).toEqual([])
})
