/** The scenes of `scripts/bench paths`. Each prints its details, and returns its figures for the last line. */
import { quantile } from '../../../scripts/benchmark/quantile.ts'
import { output } from '../../lab/command.ts'
import { InternetCluster, isDirect, linkOf, pathOf, type ServerSite, settledPath } from '../../lab/internet-cluster.ts'
import { FamilyPods } from '../../lab/ip-families.ts'
import { insidePod } from '../../lab/pod-throughput.ts'
import type { Server } from '../../lab/server.ts'
import { readUplinkMeter, resetUplinkMeter } from '../../lab/sites/uplink-meter.ts'
import { until } from '../../lab/until.ts'
import { Flows } from './flows.ts'

const line = { roundTripMs: 20, lossPercent: 0 }
/** A longer outage is reported as this long. */
const outageLimitMs = 90_000
const seconds = (ms: number): string => `${ms >= outageLimitMs ? 'over ' : ''}${(ms / 1000).toFixed(1)} s`

/** Three voters behind plain NAT. The last is the one that something happens to. */
async function formThree(cluster: InternetCluster, hasIpv6 = false): Promise<{ site: ServerSite; others: Server[] }> {
  for (let count = 0; count < 3; count++) await cluster.add('plain', { line, hasIpv6 })
  await cluster.form()
  return { site: cluster.sites[2]!, others: cluster.servers.slice(0, 2) }
}

/** What helps a site to reach its peers again. With `ipv6`, the peers have random ports too. */
export type Help = 'rendezvous' | 'ipv6' | 'dht'

/** A site changes from DSL to LTE: its router gets a new address and random ports. Its IPv6 prefix stays. */
export async function changeToLte(help: Help, repeats: number): Promise<string[]> {
  await using cluster = await InternetCluster.open(`lte-${help}`)
  if (help === 'rendezvous') await cluster.addRendezvous()
  const { site, others } = await formThree(cluster, help === 'ipv6')
  if (help === 'ipv6') for (const peer of cluster.sites.slice(0, 2)) await cluster.changeUplink(peer, 'random')
  await using flows = await Flows.start(site.server, others, 'small')
  const links = () => Promise.all(others.map(async (other) => (await linkOf(site.server, other))?.way ?? 'none'))
  const times = { pods: [] as number[], write: [] as number[] }
  for (let turn = 1; turn <= repeats; turn++) {
    await flows.untilFlowing(outageLimitMs)
    // The links are printed, so a turn that starts without direct links can be recognised.
    await until('direct links', async () => (await links()).every((way) => way === 'udp'), 30_000).catch(() => {})
    // A random pause, so that the changes do not keep step with a timer of the nodes.
    await Bun.sleep(1000 + 2000 * Math.random())
    const before = await links()
    await cluster.changeUplink(site, 'random')
    const { podsMs, writeMs } = await flows.untilFlowing(outageLimitMs)
    times.pods.push(podsMs)
    times.write.push(writeMs)
    console.log(
      `${help} ${turn}: pods ${seconds(podsMs)}, write ${seconds(writeMs)}; links ${before} -> ${await links()}`,
    )
    await cluster.changeUplink(site, 'plain')
  }
  // The nearest rank: of 20 values, the 95th percentile is the second largest.
  const p95 = (values: number[]) => quantile(values, 0.9499)
  return Object.entries(times).map(
    ([name, values]) => `${help} ${name} median ${seconds(quantile(values, 0.5))} p95 ${seconds(p95(values))}`,
  )
}

/** Measures one TCP flow between two pods for two seconds, in Mbit/s. */
async function throughput(pods: FamilyPods, from: Server, to: Server): Promise<number> {
  const listen = ['iperf3', '--server', '--one-off', '--forceflush', '--interval', '0']
  await using server = Bun.spawn([...(await insidePod(pods, to)), ...listen], { stderr: 'ignore' })
  await server.stdout.getReader().read()
  const client = ['iperf3', '--client', pods.address(to, 'IPv4'), '--time', '2', '--json']
  return JSON.parse(await output([...(await insidePod(pods, from)), ...client])).end.sum_received.bits_per_second / 1e6
}

/** Pods behind each kind of NAT send to a pod behind plain NAT, in turns. */
export async function compareThroughput(rounds: number): Promise<string[]> {
  if (Bun.which('iperf3') === null) throw new Error('this scene needs iperf3: apt-get install iperf3')
  await using cluster = await InternetCluster.open('rate')
  const kinds = ['plain', 'port-changing', 'random', 'tracking'] as const
  for (const kind of ['plain', ...kinds] as const) await cluster.add(kind)
  await cluster.form()
  const [to, ...others] = cluster.servers as [Server, ...Server[]]
  const pods = await FamilyPods.deploy(to, 'rate')
  const senders = others.map((from, index) => ({ name: kinds[index]!, from, rates: [] as number[] }))
  await Promise.all(senders.map(({ from }) => settledPath(from, to, isDirect, 30_000)))
  for (let round = 0; round < rounds; round++)
    for (const { from, rates } of round % 2 ? senders.toReversed() : senders)
      rates.push(await throughput(pods, from, to))
  const figures: string[] = []
  for (const { name, from, rates } of senders) {
    const { link, pods } = await pathOf(from, to)
    console.log(`${name}: link ${link}, pods ${pods}, Mbit/s ${rates.map(Math.round).join(' ')}`)
    const ratios = rates.map((rate, round) => rate / senders[0]!.rates[round]!)
    if (name !== 'plain') figures.push(`${name} to plain ${quantile(ratios, 0.5).toFixed(2)}`)
  }
  return figures
}

/** A site's MTU falls to 1400 without ICMP. It happens once, because the nodes remember the smaller size. */
export async function shrinkMtu(): Promise<string[]> {
  await using cluster = await InternetCluster.open('mtu')
  const { site, others } = await formThree(cluster)
  await using flows = await Flows.start(site.server, others.slice(0, 1), 'large')
  await cluster.segment.limitMtu(site.uplink, site.number, 1500)
  console.log('mtu: the path is', await settledPath(site.server, others[0]!, isDirect, 30_000))
  const watch = async (name: string, durationMs: number) => {
    await Bun.sleep(durationMs)
    await flows.untilFlowing(outageLimitMs)
    const { pods, writes } = await flows.takePauses()
    const figures = [
      `pods stall ${seconds(pods.longestMs)}`,
      `writes stall ${seconds(writes.longestMs)}`,
      `failed writes ${writes.failures}`,
    ]
    console.log(`${name}: ${figures.join(', ')}`)
    return figures.map((figure) => `mtu ${figure}`)
  }
  // Path MTU discovery needs this traffic to reach the full size.
  await watch('warming up', 5000)
  await watch('at 1500', 5000)
  await cluster.segment.limitMtu(site.uplink, site.number, 1400)
  return await watch('at 1400', 20_000)
}

/** Three idle voters, while one of the DHT's 24 nodes is replaced at every interval. Ethernet headers are included. */
export async function idleTraffic(minutes: number, churnSeconds: number): Promise<string[]> {
  await using cluster = await InternetCluster.open('idle-dht')
  const { site } = await formThree(cluster)
  // Otherwise the first daily snapshot falls into this hour, and would count 24 times.
  await site.server.ask('backup', 'take')
  await Bun.sleep(Math.min(120, minutes * 30) * 1000)
  for (const { uplink } of cluster.sites) await resetUplinkMeter(uplink)
  const startMs = performance.now()
  const sleepUntil = (atSeconds: number) => Bun.sleep(Math.max(0, startMs + atSeconds * 1000 - performance.now()))
  for (let atSeconds = churnSeconds / 2; atSeconds < minutes * 60; atSeconds += churnSeconds) {
    await sleepUntil(atSeconds)
    await cluster.dht.replaceOldest()
  }
  await sleepUntil(minutes * 60)
  const figures: string[] = []
  for (const { server, uplink } of cluster.sites) {
    const { bytes, flows } = await readUplinkMeter(uplink)
    const perDay = (count: number) => `${((count / (performance.now() - startMs)) * 86.4).toFixed(1)} MB a day`
    const withDht = [...flows].filter(([flow]) => / 51\.10\.0\.2\d\d:/.test(flow))
    const dhtBytes = withDht.reduce((sum, [, traffic]) => sum + traffic.bytes, 0)
    const { role } = (await server.status())!.quorum!
    console.log(`idle ${server.name}, ${role}: ${perDay(bytes)}, of which ${perDay(dhtBytes)} with DHT nodes`)
    figures.push(`idle ${role} ${perDay(bytes)}`)
  }
  return figures
}
