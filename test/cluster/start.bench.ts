/**
 * Time to serve: from an empty directory, by `--join`, and with many objects on the disk. Builds take turns.
 *
 *     scripts/bench start [--runs 5] [--objects 20000] [--before EXECUTABLE]
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { quantile } from '../../scripts/benchmark/quantile.ts'
import { signIn } from '../api-bench/comparison/contender.ts'
import { accessTo } from '../api-bench/comparison/skein-nodes.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '5' },
    objects: { type: 'string', default: '20000' },
    before: { type: 'string' },
  },
})
const builds = [undefined, ...(values.before ? [values.before] : [])]
const equipment = (executable?: string) => ({ executable, flags: ['--dht', 'none'], images: [] })

/** Of each build, by what is measured. */
const seconds = new Map<string, number[][]>()

async function timeStart(name: string, build: number, server: Server, flags: string[] = []): Promise<void> {
  const beginMs = performance.now()
  const note = (what: string) => {
    const all = seconds.get(what) ?? builds.map(() => [])
    all[build]!.push((performance.now() - beginMs) / 1000)
    seconds.set(what, all)
  }
  const serves = async () =>
    (await server.status().catch(() => undefined))?.parts.some((part) => part.name === 'api' && part.state === 'ready')
  await server.start(flags)
  const ready = server.ready()
  while (!(await Promise.race([serves(), ready]))) await Bun.sleep(20)
  note(`${name}, until the API serves`)
  await ready
  note(`${name}, until ready`)
}

async function fill(server: Server): Promise<void> {
  await server.up()
  const access = await accessTo(server)
  const program = join(import.meta.dir, '../api-bench/many-objects.ts')
  const about = [`${access.base}/api/v1/namespaces/default/configmaps`, join(server.directory, 'ca.pem')]
  const command = [process.execPath, program, ...about, await signIn(access), values.objects]
  await server.host.output(command, { timeoutMs: 1800_000 })
  await server.end('SIGTERM')
}

async function inLab(use: (lab: Lab) => Promise<void>): Promise<void> {
  const lab = await Lab.forTest('start')
  await use(lab).finally(() => lab.close())
}

for (let run = 0; run < Number(values.runs); run++) {
  for (const [build, executable] of builds.entries()) {
    await inLab(async (lab) => {
      const first = await lab.publicServer('s1', 1, equipment(executable))
      await timeStart('first start', build, first)
      const second = await lab.publicServer('s2', 2, equipment(executable))
      await timeStart('join', build, second, ['--join', await first.token()])
    })
  }
}
await inLab(async (lab) => {
  const servers: Server[] = []
  for (const [build, executable] of builds.entries()) {
    servers.push(await lab.publicServer(`s${build + 1}`, build + 1, equipment(executable)))
    await fill(servers[build]!)
  }
  for (let run = 0; run < Number(values.runs); run++) {
    for (const [build, server] of servers.entries()) {
      await timeStart(`${values.objects} objects`, build, server)
      await server.end('SIGTERM')
    }
  }
})

const ready: string[] = []
for (const [what, all] of seconds) {
  const [now, before] = all.map((times) => quantile(times, 0.5)) as [number, number?]
  const beside = before === undefined ? '' : `; before ${before.toFixed(2)} s, ratio ${(now / before).toFixed(2)}`
  console.log(`${what.padEnd(40)}${now.toFixed(2)} s${beside}`)
  if (what.endsWith('ready')) ready.push(`${what.split(',')[0]} ${now.toFixed(2)} s`)
}
console.log(`start: ${ready.join(', ')}`)
process.exit(0)
