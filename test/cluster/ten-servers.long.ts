import { afterAll, beforeAll, expect, test } from 'bun:test'
import type { Subprocess } from 'bun'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { LinkWatch } from '../lab/link-watch.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

/**
 * Servers behind plain and random NATs, some with UDP blocked, one in the open, while the rendezvous, members and routers
 * restart in turn: how soon all are linked again, whether links keep their way then, who was elected and why, and what a
 * transfer takes beside a plain one over the same path. Figures are printed, and judged by people.
 *
 * SERVERS=4 MINUTES=5 scripts/test --long test/cluster/ten-servers
 */
const count = Number(process.env.SERVERS ?? 10)
const minutes = Number(process.env.MINUTES ?? 15)
const megabytes = Number(process.env.MEGABYTES ?? 20)
const executable = process.env.EXECUTABLE
const quietMs = Number(process.env.QUIET_SECONDS ?? 30) * 1000
/** Longer than a quiet link needs to notice that its path is dead. */
const steadyMs = 35_000
const tcpPort = 7000
const peer = `${import.meta.dir}/../lab/tcp-peer.ts`

type Place = 'public' | 'plain' | 'random' | 'blocked'
const places: Place[] = [
  'public',
  'plain',
  'random',
  'blocked',
  'plain',
  'random',
  'plain',
  'blocked',
  'random',
  'plain',
]

interface Site {
  server: Server
  place: Place
  number: number
  router: Host | undefined
}

let lab: Lab
let watch: LinkWatch
const sites: Site[] = []
const receivers: Subprocess[] = []
const startedMs = performance.now()
const say = (text: string) =>
  console.log(`${((performance.now() - startedMs) / 1000).toFixed(0).padStart(5)} s  ${text}`)
const seconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`

beforeAll(
  async () => {
    lab = await Lab.forTest('ten')
    await lab.rendezvous('meet', 100, 49737)
    const equipment = { executable, flags: ['--rendezvous', '51.10.0.100:49737', '--dht', 'none'], images: [] }
    for (let number = 1; number <= count; number++) sites.push(await add(number, equipment))
    const [first, ...others] = sites.map(({ server }) => server) as [Server, ...Server[]]
    await first.start()
    await first.ready()
    const token = await first.token('--uses', String(count))
    for (const other of others) {
      await other.start(['--join', token])
      await other.ready(600_000)
      say(`${other.name} is ready`)
    }
    watch = new LinkWatch(sites.map(({ server }) => server))
    await settled('at first')
  },
  count * 180_000 + 300_000,
)

afterAll(async () => {
  await watch?.end()
  for (const receiver of receivers) receiver.kill()
  await lab.close()
}, 600_000)

async function add(number: number, equipment: Parameters<Lab['publicServer']>[2]): Promise<Site> {
  const place = places[(number - 1) % places.length]!
  const name = `s${number}`
  const segment = await lab.segment()
  if (place === 'public') {
    const server = await lab.publicServer(name, number, equipment)
    receive(server)
    return { server, place, number, router: undefined }
  }
  const { server, router } = await lab.siteServer(name, number, place === 'random' ? 'random' : 'plain', equipment)
  if (place === 'blocked') await segment.blockUdp(router)
  await segment.forwardTcp(router, number, tcpPort)
  receive(server)
  return { server, place, number, router }
}

function receive({ host }: Server): void {
  const command = host.command([process.execPath, peer, 'serve', String(tcpPort)])
  receivers.push(Bun.spawn(command, { stdin: 'ignore', stdout: 'ignore', stderr: 'inherit' }))
}

/** Once all are linked with all, and stay so: a link that is dead is noticed after some seconds. Says how long it took. */
async function settled(what: string): Promise<void> {
  const beganMs = performance.now()
  const isSettled = () =>
    performance.now() - Math.max(beganMs, watch.wholeSinceMs ?? Number.POSITIVE_INFINITY) > steadyMs
  await until(`all are linked: ${what}`, isSettled, 600_000)
  const tookMs = watch.wholeSinceMs! - beganMs
  say(`${what}: ${tookMs < 0 ? 'no link was lost' : `all linked after ${seconds(tookMs)}`} (${watch.ways()})`)
}

/** Nothing is done to the cluster: links keep their ways, and nobody is elected. */
async function quiet(): Promise<{ losses: number; elections: number }> {
  const fromMs = performance.now()
  await Bun.sleep(quietMs)
  const losses = watch.lossesBetween(fromMs, performance.now())
  const elections = watch.elections.filter(({ atMs }) => atMs > fromMs)
  for (const { link, way = 'none', via = '' } of losses) say(`  in quiet times ${link} lost its way: ${way} ${via}`)
  for (const { term, lostLeader } of elections) say(`  in quiet times term ${term} began after ${lostLeader} led`)
  return { losses: losses.length, elections: elections.length }
}

async function transfer(from: Site, address: string): Promise<number> {
  const command = [process.execPath, peer, 'send', address, String(tcpPort), String(megabytes * 1e6)]
  const tookMs = Number(await from.server.host.output(command, { timeoutMs: 600_000 }))
  return (megabytes * 8) / (tookMs / 1000)
}

/** Through the mesh, and plainly to the public address of the same site: one after the other, on the same machine. */
async function compare(from: Site, to: Site): Promise<void> {
  const plain = await transfer(from, `51.10.0.${to.number}`)
  const mesh = await transfer(from, `10.44.0.${to.number}`)
  const way = (await from.server.status())?.links?.find(({ node }) => node === to.server.name)?.way
  const names = `${from.server.name} (${from.place}) to ${to.server.name} (${to.place})`
  say(`${names}: ${mesh.toFixed(0)} Mbit/s, plain ${plain.toFixed(0)}, ${(mesh / plain).toFixed(2)} of it; link ${way}`)
}

type Event = (site: Site) => Promise<string>
const events: Event[] = [
  async () => {
    await lab.restartRendezvous('meet', 15_000)
    return 'the rendezvous was off for 15 s'
  },
  async ({ server }) => {
    await server.end('SIGTERM')
    await server.start()
    await server.ready(600_000)
    return `${server.name} was restarted`
  },
  async ({ server, router, number }) => {
    if (router === undefined) return `${server.name} has no router`
    await (await lab.segment()).restartRouter(router, number)
    return `the router of ${server.name} was restarted`
  },
  async ({ server }) => {
    await server.end('SIGKILL')
    await server.start()
    await server.ready(600_000)
    return `${server.name} was killed`
  },
]

test(
  'links settle after each restart and keep their ways',
  async () => {
    const endMs = performance.now() + minutes * 60_000
    const wrong = { losses: 0, elections: 0 }
    for (let round = 0; performance.now() < endMs; round++) {
      const found = await quiet()
      wrong.losses += found.losses
      wrong.elections += found.elections
      const from = round % count
      await compare(sites[from]!, sites[(from + 1 + (round % (count - 1))) % count]!)
      const { leader, elections } = watch
      const before = elections.length
      const what = await events[round % events.length]!(sites[(round + 1) % count]!)
      await settled(what)
      for (const { term, lostLeader } of elections.slice(before))
        say(`  term ${term} began; ${lostLeader ?? leader} led`)
    }
    const inside = watch.changes.filter(({ via }) => via !== undefined && /\b10\.4[234]\./.test(via))
    say(`${wrong.losses} ways lost and ${wrong.elections} elections in quiet times`)
    expect(inside).toEqual([])
    expect(wrong).toEqual({ losses: 0, elections: 0 })
  },
  minutes * 60_000 + 1_800_000,
)
