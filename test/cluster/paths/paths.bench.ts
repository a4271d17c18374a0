/**
 * `scripts/bench paths [SCENE...]`: the paths between sites behind NAT, with dist/skein and a DHT of stock nodes.
 *
 * - `lte`: the time until traffic flows again after a change from DSL to LTE. It runs `lte-rendezvous`, `lte-ipv6` and
 *   `lte-dht` in turn; each can also be named alone.
 * - `throughput`: pod throughput behind each kind of NAT, as a ratio to plain NAT. Needs iperf3.
 * - `mtu`: the longest stall when an uplink's MTU shrinks.
 * - `idle`: the traffic of an idle site. It takes an hour, and runs only if it is named.
 */
import { parseArgs } from 'node:util'
import { changeToLte, compareThroughput, type Help, idleTraffic, shrinkMtu } from './scenes.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    // Changes to LTE.
    repeats: { type: 'string', default: '20' },
    // Transfers behind each kind of NAT.
    rounds: { type: 'string', default: '7' },
    // Of `idle`.
    minutes: { type: 'string', default: '60' },
    'churn-seconds': { type: 'string', default: '180' },
  },
})

function positive(flag: keyof typeof values): number {
  if (Number(values[flag]) > 0) return Number(values[flag])
  throw new Error(`--${flag} must be a positive number`)
}

async function lte(...helps: Help[]): Promise<string[]> {
  const figures: string[] = []
  // Several clusters at once would overload two cores.
  for (const help of helps) figures.push(...(await changeToLte(help, positive('repeats'))))
  return figures
}

const scenes: Record<string, () => Promise<string[]>> = {
  lte: () => lte('rendezvous', 'ipv6', 'dht'),
  'lte-rendezvous': () => lte('rendezvous'),
  'lte-ipv6': () => lte('ipv6'),
  'lte-dht': () => lte('dht'),
  throughput: () => compareThroughput(positive('rounds')),
  mtu: shrinkMtu,
  idle: () => idleTraffic(positive('minutes'), positive('churn-seconds')),
}

const chosen = positionals.length > 0 ? positionals : ['lte', 'throughput', 'mtu']
const unknown = chosen.find((name) => !(name in scenes))
if (unknown !== undefined)
  throw new Error(`there is no scene ${unknown}: choose from ${Object.keys(scenes).join(', ')}`)
const figures: string[] = []
for (const name of chosen) figures.push(...(await scenes[name]!()))
console.log(`paths: ${figures.join(', ')}`)
