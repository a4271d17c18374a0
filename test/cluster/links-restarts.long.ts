/** A public server and four behind NAT, while the rendezvous, agents and a router restart. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { LinkWatch } from '../lab/link-watch.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(900_000)

/** Longer than a quiet link needs to notice that its path is dead. */
const steadyMs = 35_000

let lab: Lab
let watch: LinkWatch
const servers: Server[] = []
const routers: Host[] = []

/** Waits until all links have been open or idle for a while. */
async function untilSettled(): Promise<void> {
  const beganMs = performance.now()
  const isSettled = () => performance.now() - Math.max(beganMs, watch.wholeSinceMs ?? Infinity) > steadyMs
  await until('all are linked', isSettled, 600_000)
}

async function restart(server: Server, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  await server.end(signal)
  await server.up()
}

beforeAll(async () => {
  lab = await Lab.forTest('restarts')
  await lab.rendezvous('meet', 100, 49737)
  const equipment = { flags: ['--rendezvous', '51.10.0.100:49737', '--dht', 'none'], images: [] }
  servers.push(await lab.publicServer('s1', 1, equipment))
  for (const nat of ['plain', 'random', 'random', 'plain'] as const) {
    const { server, router } = await lab.siteServer(`s${servers.length + 1}`, servers.length + 1, nat, equipment)
    servers.push(server)
    routers.push(router)
  }
  await (await lab.segment()).blockUdp(routers.at(-1)!)
  await servers[0]!.up()
  for (const server of servers.slice(1)) await server.up(['--join', await servers[0]!.token()])
  watch = new LinkWatch(servers)
})

afterAll(async () => {
  await watch?.end()
  await lab.close()
})

test('links settle after the rendezvous was off and an agent was restarted', async () => {
  await lab.restartRendezvous('meet', 15_000)
  await restart(servers[1]!, 'SIGTERM')
  await untilSettled()
})

test('links settle after a router was restarted and an agent without UDP was killed', async () => {
  await (await lab.segment()).restartRouter(routers[1]!, 3)
  await restart(servers[4]!, 'SIGKILL')
  await untilSettled()
})

test('afterwards no link loses its path, and no election is held', async () => {
  const fromMs = performance.now()
  await Bun.sleep(45_000)
  expect(watch.lossesBetween(fromMs, performance.now())).toEqual([])
  expect(watch.elections.filter(({ atMs }) => atMs > fromMs)).toEqual([])
})

test("no link has used the cluster's own addresses", () => {
  expect(watch.changes.filter(({ via = '' }) => /\b10\.4[234]\./.test(via))).toEqual([])
})
