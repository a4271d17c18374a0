import { availableParallelism } from 'node:os'
import { quantile } from '../../../scripts/benchmark/quantile.ts'
import { output } from '../../lab/command.ts'
import { type Contender, cpuSeconds, residentMb } from './contender.ts'
import { type Load, prepare, type Run } from './loads.ts'
import { startSkeinNodes } from './skein-nodes.ts'
import { startUpstreamServers } from './upstream-servers.ts'

interface Comparison {
  /** Of each contender. One gets a core of its own, and the load another; more share all cores with the load. */
  servers: number
  runs: number
  loads: Record<string, Load>
  /** An executable of another build, which takes part too. */
  before?: string
  /** A directory with `kube-apiserver` and `etcd`. By default, kube-apiserver is built with Go. */
  upstream?: string
}

/** Puts each load on all contenders in turns, and prints medians. Gives Skein's ratios to the last of the others, as text. */
export async function compare({ servers, runs, loads, before, upstream }: Comparison): Promise<string> {
  if (!Bun.which('h2load') || !Bun.which('wrk')) throw new Error('this needs: apt-get install nghttp2-client wrk')
  const contenders: Contender[] = []
  try {
    contenders.push(await startSkeinNodes('skein', servers))
    if (before) contenders.push(await startSkeinNodes('before', servers, before))
    if (upstream || Bun.which('go')) contenders.push(await startUpstreamServers(servers, upstream))
    else console.log('Go is not installed: kube-apiserver cannot be built, and is left out')
    for (const contender of contenders) await prepare(contender)
    if (servers === 1 && availableParallelism() > 1) {
      for (const pid of contenders.flatMap(({ pids }) => pids.flat())) await pin(pid, 0)
      await pin(process.pid, 1)
    }
    const ratios: string[] = []
    for (const [name, load] of Object.entries(loads)) {
      console.log(name)
      const medians = await measure(contenders, load, runs)
      const [rate, cpu] = [ratioOf(medians.map((one) => one.perSecond)), ratioOf(medians.map((one) => 1 / one.cpuMs))]
      ratios.push(`${name} ${rate} (per CPU second ${cpu})`)
    }
    console.log(`memory: ${contenders.map((one) => `${one.name} ${residentMb(one).toFixed(0)} MB`).join(', ')}`)
    ratios.push(`memory ${ratioOf(contenders.map(residentMb))}`)
    return contenders.length > 1 ? ratios.join(', ') : 'nothing to compare with'
  } finally {
    for (const contender of contenders) await contender.stop()
  }
}

export const pin = (pid: number, cores: number | string) =>
  output(['taskset', '--all-tasks', '--cpu-list', '--pid', `${cores}`, `${pid}`])
const ratioOf = (figures: number[]) => (figures[0]! / figures.at(-1)!).toFixed(2)

interface Medians {
  perSecond: number
  /** Of a request, summed over all servers. */
  cpuMs: number
}

async function measure(contenders: Contender[], load: Load, runs: number): Promise<Medians[]> {
  const results = new Map(contenders.map((contender) => [contender, [] as (Run & { cpuMs: number })[]]))
  for (let round = 0; round < runs; round++) {
    for (const contender of round % 2 === 0 ? contenders : contenders.toReversed()) {
      const before = cpuSeconds(contender)
      const run = await load(contender)
      results.get(contender)!.push({ ...run, cpuMs: ((cpuSeconds(contender) - before) * 1000) / run.requests })
    }
  }
  return [...results].map(([{ name }, all]) => {
    const median = (figure: keyof (typeof all)[0]) =>
      quantile(
        all.map((run) => run[figure]),
        0.5,
      )
    const refused = all.reduce((sum, run) => sum + run.refused, 0)
    const times = `p99 ${median('p99Ms').toFixed(0)} ms, ${median('cpuMs').toFixed(2)} ms of processor each`
    console.log(`  ${name}: ${median('perSecond').toFixed(1)}/s, ${times}, ${refused} refused`)
    return { perSecond: median('perSecond'), cpuMs: median('cpuMs') }
  })
}
