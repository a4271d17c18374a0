/**
 * `scripts/bench churn`: how the memory of a node grows while workloads come and go, and while it is idle afterwards.
 *
 *   --pods 2000          pods that crash, are resized and are deleted. With fewer, garbage collection hides the growth.
 *   --applications 300   namespaces with a Deployment, a volume, a Service and a Job
 *   --rest-minutes 30    Bun's last garbage collection comes after ten minutes
 *
 * It fails if the memory grows beyond a phase's limit. A phase that is shorter than its default is not judged.
 */
import { strict as assert } from 'node:assert'
import { parseArgs } from 'node:util'
import { Lab } from '../lab/lab.ts'
import { type ServerUse, serverUse } from '../lab/process-use.ts'
import type { Server } from '../lab/server.ts'
import { applicationsAtOnce, atOnce, churnApplications, churnPods, startNode } from './churn.ts'

const defaults = { pods: 2000, applications: 300, restMinutes: 30 }
const { values } = parseArgs({
  options: {
    pods: { type: 'string', default: `${defaults.pods}` },
    applications: { type: 'string', default: `${defaults.applications}` },
    'rest-minutes': { type: 'string', default: `${defaults.restMinutes}` },
  },
})

/** The slope of the line that best fits the second half, per sample. */
function slopeOf(samples: number[]): number {
  const half = samples.slice(samples.length >> 1)
  const offsets = half.map((_, index) => index - (half.length - 1) / 2)
  const sum = (factors: number[]) => offsets.reduce((all, offset, index) => all + offset * factors[index]!, 0)
  return sum(half) / sum(offsets)
}

/** The mean of the last third of the samples, divided by that of the middle third. */
function lateGrowthOf(samples: number[]): number {
  const third = Math.floor(samples.length / 3)
  const sum = (part: number[]) => part.reduce((all, sample) => all + sample, 0)
  return sum(samples.slice(-third)) / sum(samples.slice(-2 * third, -third))
}

const exceeded: string[] = []

interface Phase {
  unit: string
  total: number
  step: number
  play: (server: Server, first: number) => Promise<unknown>
  judgedFrom: number
  isWithinLimit: (megabytes: number[]) => boolean
}

async function measure(server: Server, phase: Phase): Promise<string> {
  const { unit, total, step, play, judgedFrom, isWithinLimit } = phase
  const samples: ServerUse[] = []
  for (let done = 0; done < total; done += step) {
    await play(server, done)
    const { agent, containerd } = await serverUse(server)
    samples.push({ agent, containerd })
    console.log(
      `${unit} ${done + step}: agent ${agent.rssMb.toFixed(0)} MB, containerd ${containerd.rssMb.toFixed(0)} MB`,
    )
  }
  if (samples.length < 3) return `too few samples per ${unit}`
  for (const name of ['agent', 'containerd'] as const) {
    if (total >= judgedFrom && !isWithinLimit(samples.map((use) => use[name].rssMb)))
      exceeded.push(`${name} per ${unit}`)
  }
  const growthKb = (name: keyof ServerUse) => Math.round((slopeOf(samples.map((use) => use[name].rssMb)) / step) * 1024)
  return `per ${unit} agent ${growthKb('agent')} kB and containerd ${growthKb('containerd')} kB`
}

const phases: Phase[] = [
  {
    unit: 'pod',
    total: Number(values.pods),
    step: atOnce,
    play: churnPods,
    judgedFrom: defaults.pods,
    isWithinLimit: (megabytes) => (slopeOf(megabytes) / atOnce) * 1024 < 15,
  },
  {
    unit: 'application',
    total: Number(values.applications),
    step: applicationsAtOnce,
    play: churnApplications,
    judgedFrom: defaults.applications,
    isWithinLimit: (megabytes) => lateGrowthOf(megabytes) < 1.2,
  },
  {
    unit: 'idle minute',
    total: Number(values['rest-minutes']),
    step: 1,
    play: () => Bun.sleep(60_000),
    judgedFrom: defaults.restMinutes,
    isWithinLimit: (megabytes) => lateGrowthOf(megabytes) <= 1.05,
  },
]

const lab = await Lab.forTest('churn')
try {
  const server = await startNode(lab)
  const figures: string[] = []
  for (const phase of phases) figures.push(await measure(server, phase))
  console.log(`churn: ${figures.join(', ')}`)
  assert.ok(exceeded.length === 0, `the memory grows beyond its limit: ${exceeded.join(', ')}`)
} finally {
  await lab.close()
}
