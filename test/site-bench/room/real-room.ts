/** Real agents in one protected site, with a database and a LoadBalancer address. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { VolumeSummary } from '../../../agent/feature/data/volumes/shared/summary.ts'
import { guardPort } from '../../../agent/network/ownership/agent-ports.ts'
import { pullCables } from '../../lab/faults/lan.ts'
import { manifest } from '../../lab/script-pod.ts'
import type { Server } from '../../lab/server.ts'
import { SiteCluster } from '../../lab/sites/site-cluster.ts'
import { type Costs, type RoomResult, rates } from './report.ts'

const settleMs = 20_000
/** Whole periods of the links' pings and of the leader's pulse. */
const idleMs = 30_000

const counters = `
table inet room {
  counter guards {}
  counter total {}
  chain sent {
    type filter hook postrouting priority 350;
    oifname "eth0" counter name total udp dport ${guardPort} counter name guards
  }
}`

/** Each run of the container appends its node and the host's uptime to a file that all servers share. */
function objects(path: string): object[] {
  const labels = { app: 'db' }
  const container = {
    name: 'main',
    image: 'skein.local/busybox:1',
    command: ['sh', '-c', 'echo $NODE $(cat /proc/uptime) >>/shared/starts; exec httpd -f -h /etc'],
    env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    volumeMounts: ['shared', 'data'].map((name) => ({ name, mountPath: `/${name}` })),
  }
  const volumes = [{ name: 'shared', hostPath: { path, type: 'DirectoryOrCreate' } }]
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '200Mi' } } }
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [container], volumes } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  }
  const service = { type: 'LoadBalancer', selector: labels, ports: [{ port: 80 }] }
  return [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec },
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec: service },
  ]
}

export async function measureRealRoom(nodes: number, executable: string, signal: AbortSignal): Promise<RoomResult> {
  const flags = ['--eviction-hard', 'none']
  const cluster = await SiteCluster.open('room', {
    nodes,
    perSite: nodes,
    siteNames: ['room'],
    flags,
    executable,
    signal,
  })
  try {
    const { servers } = cluster
    const first = servers[0]!
    const shared = join(first.directory, 'shared')
    const starts = (): string[][] =>
      readFileSync(join(shared, 'starts'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => line.split(' '))
    await cluster.start()
    await first.kubectl(['create', 'namespace', 'shop'])
    await cluster.eventually('shop is protected', () => first.ask('protect', 'shop', '--site', 'room', '--yes'))
    await first.ask('pool', 'add', 'room', '192.168.1.240-192.168.1.250')
    await first.kubectl(['-n', 'shop', 'create', '--validate=false', '-f', '-'], {
      stdin: manifest(...objects(shared)),
    })
    await cluster.until('the database has a replica', async () => {
      const volume: VolumeSummary = JSON.parse(await first.ask('volumes', 'describe', 'shop/data-db-0', '-o', 'json'))
      return starts().length > 0 && volume.copies.some(({ state }) => state === 'current')
    })
    for (const { host } of servers) await host.output(['nft', '-f', '-'], { stdin: counters })
    await Bun.sleep(settleMs)

    const before = await Promise.all(servers.map(costsOf))
    await Bun.sleep(idleMs)
    const after = await Promise.all(servers.map(costsOf))
    const { leader } = await cluster.leadership()
    const { siteLog, quorum } = (await leader.status())!
    const primary = starts().at(-1)![0]!
    const roles = { leader: [leader.name, siteLog!.leader!], voter: [...quorum!.voters, ...siteLog!.voters] }
    const costs = new Map(servers.map(({ name }, index) => [name, rates(before[index]!, after[index]!)]))

    const victim = servers.findIndex(({ name }) => name === primary)
    await pullCables({ router: cluster.sites[0]!.uplink, name: `host${victim + 2}` })
    const cutSeconds = Number.parseFloat(readFileSync('/proc/uptime', 'latin1'))
    await servers[victim]!.powerOff()
    await cluster.until('the database runs on another server', async () => starts().at(-1)![0] !== primary)
    return { costs, roles, primary, failoverSeconds: Number(starts().at(-1)![1]) - cutSeconds }
  } finally {
    await cluster.close()
  }
}

async function costsOf({ host, pid }: Server): Promise<Costs> {
  const listing = await host.output(['nft', '--json', 'list', 'counters', 'table', 'inet', 'room'])
  const [guards, all] = (JSON.parse(listing).nftables as { counter?: { packets: number } }[]).flatMap(
    ({ counter }) => counter?.packets ?? [],
  ) as [number, number]
  const device = /eth0:(.*)/.exec(readFileSync(`/proc/${pid}/net/dev`, 'latin1'))![1]!
  const [received, sent] = [1, 9].map((column) => Number(device.trim().split(/\s+/)[column])) as [number, number]
  const pids = (await Bun.$`ip netns pids ${host.name}`.text()).trim().split('\n')
  const named = (name: string): string | undefined =>
    pids.find((one) => readIfAlive(`/proc/${one}/cmdline`).startsWith(name))
  return {
    seconds: performance.now() / 1000,
    'agent CPU %': cpuPercentSeconds(String(pid)),
    'guard CPU %': cpuPercentSeconds(named('skein-guard')),
    'responder CPU %': cpuPercentSeconds(named('skein-responder')),
    'guard packets': guards,
    'other IP packets': all - guards,
    'bids and ARP': sent - all,
    'all received': received,
  }
}

/** Clock ticks are hundredths of a second. */
function cpuPercentSeconds(pid: string | undefined): number {
  const fields = readIfAlive(`/proc/${pid}/stat`).split(') ').at(-1)!.split(' ')
  return Number(fields[11] ?? 0) + Number(fields[12] ?? 0)
}

function readIfAlive(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    // The process has exited.
    return ''
  }
}
