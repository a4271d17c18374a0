/** What 110 pods cost when they start at once, and what scraping their node costs: scripts/bench full-node [EXECUTABLE] */
import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { scrapeTargets } from '../../agent/feature/operations/monitoring/scrape.ts'
import { defaultLimits } from '../../agent/worker/node/flags.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { serverUse } from '../lab/process-use.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'

const [rounds, pauseMs, intervalMs] = [12, 5000, 30_000]
const tickMs = 10

/** Processor time by program; of the programs that each has run and seen end, too. */
async function spentMs({ host, pid: agent }: Server): Promise<Record<string, number>> {
  const spent: Record<string, number> = {}
  for (const pid of (await output(['ip', 'netns', 'pids', host.name])).trim().split('\n')) {
    const stat = await Promise.try(() => readFileSync(`/proc/${pid}/stat`, 'utf8')).catch(() => '')
    const [, program, rest] = /\((.*)\) (.*)/.exec(stat) ?? []
    if (rest === undefined) continue
    const name = Number(pid) === agent ? 'agent' : program!
    const ms = rest
      .split(' ')
      .slice(11, 15)
      .map((ticks) => Number(ticks) * tickMs)
    spent[name] = (spent[name] ?? 0) + ms[0]! + ms[1]!
    spent[`run by ${name}`] = (spent[`run by ${name}`] ?? 0) + ms[2]! + ms[3]!
  }
  return spent
}

async function startPods(server: Server): Promise<void> {
  const labels = { app: 'many' }
  const { spec } = scriptPod('', 'exec httpd -f', { mounts: [], terminationGracePeriodSeconds: 0 })
  spec!.containers[0]!.resources = { requests: { cpu: '5m' }, limits: { cpu: '1', memory: '32Mi' } }
  const set = {
    replicas: defaultLimits.maxPods,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec },
  }
  const stdin = manifest({ apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata: { name: 'many' }, spec: set })
  const [before, startMs] = [await spentMs(server), performance.now()]
  await server.kubectl(['create', '-f', '-'], { stdin })
  const all = `--for=jsonpath={.status.readyReplicas}=${defaultLimits.maxPods}`
  await server.kubectl(['wait', 'replicaset/many', all, '--timeout=1800s'], { timeoutMs: 1800_000 })
  console.log(
    `${defaultLimits.maxPods} pods run after ${((performance.now() - startMs) / 1000).toFixed(1)} s; load ${loadavg()[0]}`,
  )
  for (const [name, ms] of Object.entries(await spentMs(server))) {
    console.log(`  ${name}: ${Math.round((ms - (before[name] ?? 0)) / defaultLimits.maxPods)} ms a pod`)
  }
}

/** Agent and containerd together: processor time of a round, and mean memory. */
async function measure(server: Server, round: () => Promise<unknown>): Promise<{ ms: number; mb: number }> {
  const uses = [await serverUse(server)]
  while (uses.length <= rounds) {
    await Promise.all([round(), Bun.sleep(pauseMs)])
    uses.push(await serverUse(server))
  }
  const seconds = uses.map(({ agent, containerd }) => agent.cpuSeconds + containerd.cpuSeconds)
  const mb = uses.slice(1).reduce((sum, { agent, containerd }) => sum + agent.rssMb + containerd.rssMb, 0) / rounds
  return { ms: ((seconds.at(-1)! - seconds[0]!) * 1000) / rounds, mb }
}

async function scrape(server: Server): Promise<void> {
  await server.kubectl(['create', '-f', '-'], { stdin: await server.ask('monitoring', '-n', 'default') })
  const token = (await server.kubectl(['create', 'token', 'skein-monitoring'])).trim()
  const address = await server.kubectl([
    'get',
    'nodes',
    '-o',
    'jsonpath={..addresses[?(@.type=="InternalIP")].address}',
  ])
  const urls = scrapeTargets.map(({ path }) => `https://${address}:10250${path}`)
  const read = () => server.host.output(['curl', '-fsSk', '--compressed', '--oauth2-bearer', token, ...urls])
  // What the start has left in memory goes first.
  await Bun.sleep(rounds * pauseMs)
  const [idle, scraped] = [await measure(server, async () => {}), await measure(server, read)]
  const percent = (ms: number, ofMs: number) => `${((100 * ms) / ofMs).toFixed(2)} % of a core`
  const [ms, series] = [scraped.ms - idle.ms, (await read()).match(/^\w/gm)!.length]
  console.log(`at rest: ${percent(idle.ms, pauseMs)}, ${idle.mb.toFixed(0)} MB; load ${loadavg()[0]}`)
  console.log(`${series} series: ${ms.toFixed(0)} ms a scrape, ${percent(ms, intervalMs)}, ${scraped.mb.toFixed(0)} MB`)
}

const lab = await Lab.forTest('full')
try {
  const server = await lab.server('own', { executable: process.argv[2], flags: ['--dht', 'none'], images: ['busybox'] })
  await server.up()
  await startPods(server)
  await scrape(server)
  // On a busy machine that takes longer than the lab waits for `skein uninstall`.
  await server.kubectl(['delete', 'replicaset/many', '--cascade=foreground'], { timeoutMs: 1800_000 })
} finally {
  await lab.close()
}
