/**
 * `scripts/bench idle`: the uplink traffic, CPU, wake-ups and memory of idle agents in sites behind NAT routers.
 *
 *   --nodes 3,10,50   cluster sizes              --seconds 120   length of a measurement
 *   --per-site 1      servers behind a router    --settle 150    seconds of rest before it
 *   --public 0        public members; with none, a `skein rendezvous`
 *   --pods 0          sleeping pods per node
 *   --line bad        256 kbit/s, 600 ms round trip and 2 % loss on each site's uplink
 *   --line far        150 ms round trip between sites
 *   --snapshot        also measure what one snapshot adds
 *   --failovers 5     how often the scenes cut the leader's power
 *   --lease           also measure while an operator renews a Lease every 2 s
 *   --scenes          also time a DaemonSet, the loss of the leader and a power cut of all servers
 *   --favour-voters   give the voters and the rendezvous a larger share of the CPU
 *   --detail          the largest flows, and wake-ups by thread
 *   --before FILE     also measure this executable, and print ratios
 *   --executable FILE measure this executable instead of dist/skein
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Line } from '../lab/delay-box.ts'
import { type Measurement, measureCluster } from '../lab/sites/idle-measurement.ts'
import { addedTable, details, ratioTable, roleTable, rounded } from '../lab/sites/idle-report.ts'
import { LeaseHolder } from '../lab/sites/lease-holder.ts'
import { loseAllPower, loseLeader, runDaemonSet, runIdlePods, secondsOf } from '../lab/sites/scenes.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '3,10,50' },
    'per-site': { type: 'string', default: '1' },
    public: { type: 'string', default: '0' },
    pods: { type: 'string', default: '0' },
    seconds: { type: 'string', default: '120' },
    settle: { type: 'string', default: '150' },
    line: { type: 'string', default: 'good' },
    snapshot: { type: 'boolean' },
    failovers: { type: 'string', default: '5' },
    'favour-voters': { type: 'boolean' },
    lease: { type: 'boolean' },
    scenes: { type: 'boolean' },
    detail: { type: 'boolean' },
    before: { type: 'string' },
    executable: { type: 'string' },
  },
})

function integer(option: string, text: string, least: number): number {
  if (/^\d+$/.test(text) && Number(text) >= least) return Number(text)
  throw new Error(`--${option} must be an integer of at least ${least}`)
}

const lines: Record<string, Line | undefined> = {
  good: undefined,
  // A packet between sites crosses two uplinks.
  far: { roundTripMs: 75, lossPercent: 0 },
  bad: { bitsPerSecond: 256_000, roundTripMs: 600, lossPercent: 2 },
}
if (!(values.line in lines)) throw new Error('--line must be good, far or bad')
const sizes = values.nodes.split(',').map((size) => integer('nodes', size, values.scenes ? 3 : 1))
const seconds = integer('seconds', values.seconds, 1)
const settleSeconds = integer('settle', values.settle, 0)
const failovers = integer('failovers', values.failovers, 1)
const leaseIntervalMs = 2000

const interruption = new AbortController()
const { signal } = interruption
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => interruption.abort())
const rest = (restSeconds: number) => sleep(restSeconds * 1000, undefined, { signal })

const layout = {
  perSite: integer('per-site', values['per-site'], 1),
  publicMembers: integer('public', values.public, 0),
  podsPerNode: integer('pods', values.pods, 0),
  line: lines[values.line],
  signal,
}

function printNotes(measurement: Measurement): void {
  if (measurement.elections > 0) console.log(`  ${measurement.elections} elections during the measurement`)
  if (values.detail) console.log(details(measurement))
}

async function measureLease(cluster: SiteCluster, idle: Measurement): Promise<void> {
  const { site } = idle.sites.findLast(({ role }) => role === 'other site') ?? idle.sites.at(-1)!
  const holder = await LeaseHolder.start(site.servers.at(-1)!, signal)
  const renewFor = async (durationSeconds: number) => {
    for (const endMs = performance.now() + durationSeconds * 1000; performance.now() < endMs;)
      await Promise.all([holder.renew(), rest(leaseIntervalMs / 1000)])
  }
  try {
    await renewFor(Math.min(settleSeconds, 20))
    const busy = await measureCluster(cluster, () => renewFor(seconds))
    console.log(addedTable(idle, busy, site.number))
    printNotes(busy)
  } finally {
    holder.stop()
  }
}

function takeSnapshot(cluster: SiteCluster): Promise<string> {
  return cluster.eventually('a snapshot is taken', () => cluster.servers[0]!.ask('backup', 'take'))
}

/** The measurement lasts until the links that the snapshot opened have closed again. */
async function measureSnapshot(cluster: SiteCluster, idle: Measurement): Promise<void> {
  const windowSeconds = 150
  const take = () => Promise.all([takeSnapshot(cluster), rest(windowSeconds)])
  const { sites } = await measureCluster(cluster, take)
  const addedMb = sites
    .map(({ mbPerDay }, at) => ((mbPerDay - idle.sites[at]!.mbPerDay) * windowSeconds) / 86_400)
    .sort((a, b) => a - b)
  const [median, most] = [addedMb[addedMb.length >> 1]!, addedMb.at(-1)!].map(rounded)
  console.log(`  a snapshot adds ${median} MB to the median site, and at most ${most} MB`)
}

/** Runs the action, and prints its time and the elections during it. */
async function timeLoad(cluster: SiteCluster, outcome: string, action: () => Promise<void>): Promise<void> {
  const term = async () => (await cluster.leadership()).term
  const before = await term()
  console.log(`  ${outcome} after ${rounded(await secondsOf(action))} s, with ${(await term()) - before} elections`)
}

async function playScenes(cluster: SiteCluster, { leader }: Measurement): Promise<void> {
  const { cpuPercent, rssMb } = leader.use
  console.log(`  the idle leader uses ${rounded(cpuPercent)} % of a core and ${rounded(rssMb)} MB`)
  for (let count = 0; count < failovers; count++) {
    if (values['favour-voters']) await cluster.favourVoters()
    const failoverSeconds = await loseLeader(cluster, () => rest(Math.min(settleSeconds, 45)), signal)
    console.log(`  the leader loses power: a write is acknowledged after ${rounded(failoverSeconds)} s`)
  }
  if (values['favour-voters']) await cluster.favourVoters()
  await timeLoad(cluster, 'a DaemonSet is ready', () => runDaemonSet(cluster))
  const { nodesSeconds, podsSeconds } = await loseAllPower(cluster, values['favour-voters'])
  console.log(
    `  all lose power: nodes are ready after ${rounded(nodesSeconds)} s, pods after ${rounded(podsSeconds)} s`,
  )
}

async function measure(nodes: number, executable: string | undefined): Promise<Measurement> {
  const cluster = await SiteCluster.open('idle', { ...layout, nodes, executable })
  try {
    console.log(`${nodes} nodes in ${cluster.sites.length} sites, ${executable ?? 'dist/skein'}`)
    let joined = 1
    const progress = async () => {
      if (++joined % 10 > 0) return
      console.log(`  ${joined} nodes have joined`)
      if (values['favour-voters']) await cluster.favourVoters()
    }
    console.log(`  all have joined after ${rounded(await secondsOf(() => cluster.start(progress)))} s`)
    if (layout.podsPerNode > 0)
      await timeLoad(cluster, 'the pods are ready', () => runIdlePods(cluster, layout.podsPerNode))
    // Without a snapshot, each node asks for the inventories once, ten minutes after its start. That is no daily cost.
    await takeSnapshot(cluster)
    await rest(settleSeconds)
    const idle = await measureCluster(cluster, () => rest(seconds))
    console.log(roleTable(idle))
    printNotes(idle)
    if (values.snapshot) await measureSnapshot(cluster, idle)
    if (values.lease) await measureLease(cluster, idle)
    if (values.scenes) await playScenes(cluster, idle)
    return idle
  } finally {
    await cluster.close()
  }
}

try {
  const summary: string[] = []
  for (const nodes of sizes) {
    const current = await measure(nodes, values.executable)
    if (values.before !== undefined) console.log(ratioTable(current, await measure(nodes, values.before)))
    const sites = current.sites.filter(({ role }) => role !== 'public member')
    const agents = current.sites.flatMap((site) => site.agents)
    const worst = (all: number[]) => rounded(Math.max(0, ...all))
    summary.push(
      `${nodes} nodes worst site ${worst(sites.map((site) => site.mbPerDay))} MB a day`,
      `CPU ${worst(agents.map((use) => use.cpuPercent))} %`,
      `wake-ups ${worst(agents.map((use) => use.wakeUpsPerSecond))}/s`,
    )
  }
  console.log(`idle: ${summary.join(', ')}`)
} catch (error) {
  if (!signal.aborted) throw error
  process.exitCode = 130
}
