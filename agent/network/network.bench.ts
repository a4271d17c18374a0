/**
 * `scripts/bench network [seconds]`: service changes in a large table, changes of network policies, DNS, and pods on two
 * hosts by each way beside the plain route and the kernel's VXLAN, and held to policies. Also the reset of a dead pod's
 * connections. Needs root, iperf3, dnsperf and python3.
 */
import { quantile } from '../../scripts/benchmark/quantile.ts'
import { NetworkLab } from '../../test/lab/network-lab.ts'
import { measureDns } from './benchmark/dns.ts'
import { measurePolicies } from './benchmark/policies.ts'
import { measureResets } from './benchmark/resets.ts'
import { measureServices } from './benchmark/services.ts'
import {
  type Load,
  measureUnderLoss,
  TransportBenchmark,
  type TransportMeasurements,
  type TransportName,
  transferRate,
  warmUpSeconds,
} from './benchmark/transports.ts'

const seconds = Number(process.argv[2] ?? 2)
for (const tool of ['iperf3', 'dnsperf']) {
  if (Bun.which(tool) !== null) continue
  console.error(`${tool} is missing: install the package ${tool}`)
  process.exit(2)
}

const { services, rebuildMs, changesMs } = await measureServices(10_000, 200)
const times = (ms: number[]) => `${quantile(ms, 0.5).toFixed(1)} ms (median), ${quantile(ms, 0.99).toFixed(1)} ms (p99)`
console.log(`${services} services: whole table ${rebuildMs.toFixed(0)} ms; one change ${times(changesMs)}`)
const [pods, policies] = [10_000, 1000]
const { wholeMs, podChangesMs, policyChangesMs } = await measurePolicies(pods, policies, 100)
const ofPolicies = `a pod changes ${times(podChangesMs)}, a policy ${times(policyChangesMs)}`
console.log(`${policies} network policies, ${pods} pods: all at once ${wholeMs.toFixed(0)} ms; ${ofPolicies}`)
const flows = 50_000
const { totalMs, mainStallMs, threadStallMs } = await measureResets(flows)
const stalls = `main thread ${mainStallMs.toFixed(0)} ms, nftables thread ${threadStallMs.toFixed(0)} ms`
console.log(`${flows} connections to a dead pod: reset in ${totalMs.toFixed(0)} ms; longest stall: ${stalls}`)
const dns = await measureDns(seconds)
const dnsFigures = `${dns.queriesPerSecond.toFixed(0)} queries/s, ${dns.lost} lost, ${dns.queriesPerCpuSecond.toFixed(0)} for a second of CPU`
console.log(`DNS by dnsperf, the server on one core: ${dnsFigures}`)

const linkTimeoutMs = 20_000

const loads = (['tcp', 'udp'] as const).flatMap((protocol) =>
  [1, 8].flatMap((flows) => [0, 0.1, 1].map((lossPercent): Load => ({ protocol, flows, lossPercent }))),
)
const tcp = loads[0]!
const pairs = 5
const policedPairs = 40
const rates: Record<TransportName, number[]> = { plain: [], route: [], vxlan: [], tunnel: [] }
const transports = new TransportBenchmark()
let policed = ''
try {
  for (const transport of ['plain', 'route', 'vxlan', 'tunnel'] as const) {
    await transports.use(transport)
    for (const load of loads) {
      print(transport, load, await transports.measure(load, seconds))
    }
  }
  // Again in pairs, since what else the machine does changes from one minute to the next.
  for (const [one, other] of [
    ['plain', 'route'],
    ['vxlan', 'tunnel'],
  ] as const) {
    for (let turn = 0; turn < pairs; turn++) {
      for (const transport of turn % 2 === 0 ? [one, other] : [other, one]) {
        await transports.use(transport)
        rates[transport].push((await transports.measure(tcp, seconds)).gbitPerSecond)
      }
    }
    const text = [one, other].map(
      (transport) => `${transport} ${rates[transport].map((rate) => rate.toFixed(2)).join(' ')}`,
    )
    console.log(`in pairs, Gbit/s: ${text.join('; ')}`)
  }
  policed = await measurePoliced()
} finally {
  await transports.remove()
}
const link = await measureLink(seconds)
const ratio = (one: TransportName, other: TransportName) =>
  quantile(
    rates[one].map((rate, turn) => rate / rates[other][turn]!),
    0.5,
  ).toFixed(2)
const mesh = `policies-ratio ${policed}, mesh ${quantile(rates.tunnel, 0.5).toFixed(2)} Gbit/s, mesh-ratio ${ratio('tunnel', 'vxlan')}`
console.log(`network: direct-ratio ${ratio('route', 'plain')}, ${mesh}, link ${link.toFixed(2)} Gbit/s`)
process.exit(0)

/** The plain route again, with both pods held to policies and without; gives the median ratio. */
async function measurePoliced(): Promise<string> {
  await transports.use('route')
  const { on, off } = await transports.measureInTurns(policedPairs, await transports.police(pods, policies))
  const [held, free] = [on, off].map((rates) => quantile(rates, 0.5).toFixed(2))
  console.log(`${policedPairs} pairs, Gbit/s: with ${policies} policies ${held}, without ${free} (medians)`)
  return quantile(
    on.map((rate, turn) => rate / off[turn]!),
    0.5,
  ).toFixed(2)
}

function print(transport: string, { protocol, flows, lossPercent }: Load, metrics: TransportMeasurements): void {
  const { gbitPerSecond, cpuSecondsAGbit } = metrics
  const text = `${gbitPerSecond.toFixed(2)} Gbit/s, ${cpuSecondsAGbit.toFixed(2)} CPU seconds a Gbit`
  console.log(`${transport}: ${protocol}, flows ${flows}, loss ${lossPercent} %: ${text}`)
}

/**
 * Gbit/s between pods of two nodes whose packets go over their link, a WebSocket: the way that is left where UDP is not.
 * UDP without a limit only fills its queue and is left out.
 */
async function measureLink(seconds: number): Promise<number> {
  const lab = await NetworkLab.open('internet', ['public', 'public'])
  try {
    await lab.start('link')
    const deadline = performance.now() + linkTimeoutMs
    while ((await lab.ways(1)).get(2)?.way !== 'link' || (await lab.ways(2)).get(1)?.way !== 'link') {
      if (performance.now() > deadline) throw new Error('the nodes were not linked')
      await Bun.sleep(50)
    }
    const [one, two] = lab.nodes
    await transferRate(one!.pod, two!.pod, '10.42.2.2', tcp, warmUpSeconds)
    const rates: number[] = []
    for (const load of loads.filter(({ protocol }) => protocol === 'tcp')) {
      const metrics = await measureUnderLoss(two!.node, 'links', [one!.node, two!.node], load, seconds, () =>
        transferRate(one!.pod, two!.pod, '10.42.2.2', load, seconds),
      )
      print('link', load, metrics)
      rates.push(metrics.gbitPerSecond)
    }
    return rates[0]!
  } finally {
    await lab.stop()
    await lab.close()
  }
}
