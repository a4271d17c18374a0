import { type Step, skipped } from '../contracts.ts'
import type { Machine } from '../world/machine.ts'

/** The agent's start time and its counts of responses, by series. Empty if the API does not respond. */
async function scrape(machine: Machine): Promise<Map<string, number>> {
  const { body } = await machine.request('https://127.0.0.1:6443/metrics')
  const lines = body.matchAll(/^(process_start_time_seconds|skein_ingress_requests_total\{.*\}) (\S+)$/gm)
  return new Map(lines.map(([, series, value]) => [series!, Number(value)]))
}

/** Only a restart of the agent may reset a counter. */
function checkCounters(before: Map<string, number>, after: Map<string, number>): void {
  if (before.get('process_start_time_seconds') !== after.get('process_start_time_seconds')) return
  for (const [series, value] of after)
    if (value < (before.get(series) ?? 0)) throw new Error(`${series} fell from ${before.get(series)} to ${value}`)
}

/** A server's ingress proxy hangs. Nobody repairs it, so the cluster heals only if the agent restarts the proxy. */
export const step: Step = {
  run: (world, { random, hold }) =>
    world.withMachine(random, world.peers, async (machine) => {
      const before = await scrape(machine)
      const pids = (await machine.processes()).filter(Boolean).join(' ')
      const stop = `grep -qsx skein-proxy /proc/$pid/comm && kill -STOP $pid && echo $pid`
      if ((await machine.shell(`for pid in ${pids}; do ${stop}; done`)).stdout === '') return skipped
      world.log(`the ingress proxy of ${machine.name} hangs`)
      world.round.disturbedProxies.add(machine)
      world.hadHungProxy = true
      checkCounters(before, await scrape(machine))
      await hold()
      checkCounters(before, await scrape(machine))
    }),
}
