/**
 * `scripts/bench shop`: memory, CPU, disk writes and uplink traffic of Skein on the two servers of a shop that runs shop.yaml.
 *
 *   --scenes LIST      default: folder,copy,mirror
 *                        folder      the database is on `local-path`
 *                        copy        on a volume that is copied every 10 s
 *                        mirror      on a protected volume, which is a mirror
 *   --real-hosts       runs on real hosts, without memory and CPU
 *   --runs 1           new clusters for each executable; the medians are printed
 *   --seconds 120      length of a measurement
 *   --settle 60        seconds of work before it. A new volume writes about three times as much for its first 12 minutes, while
 *                      its journal is still sparse, so use 780 for a day's disk writes.
 *   --detail           memory and CPU by program
 *   --before FILE      also measure this executable in alternating runs, and print ratios
 *   --executable FILE  measure this executable instead of dist/skein
 */
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { quantile } from '../../scripts/benchmark/quantile.ts'
import { rounded, table } from '../lab/sites/idle-report.ts'
import { type Costs, type Scene, scenes, WorkingShop } from './working-shop.ts'

const { values } = parseArgs({
  options: {
    scenes: { type: 'string', default: 'folder,copy,mirror' },
    runs: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '120' },
    settle: { type: 'string', default: '60' },
    'real-hosts': { type: 'boolean', default: false },
    detail: { type: 'boolean' },
    before: { type: 'string' },
    executable: { type: 'string' },
  },
})

function integer(option: 'runs' | 'seconds' | 'settle', least: number): number {
  if (/^\d+$/.test(values[option]) && Number(values[option]) >= least) return Number(values[option])
  throw new Error(`--${option} must be an integer of at least ${least}`)
}

const [runs, seconds, settleSeconds] = [integer('runs', 1), integer('seconds', 1), integer('settle', 0)]
const named = new Set(values.scenes.split(','))
const chosen = scenes.filter((scene) => named.has(scene))
if (chosen.length < named.size) throw new Error(`--scenes must list some of ${scenes.join(',')}`)

const interruption = new AbortController()
const { signal } = interruption
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => interruption.abort())

class Build {
  readonly #results = new Map<Scene, Record<string, number>[]>()

  constructor(
    readonly name: string,
    readonly executable: string | undefined,
  ) {}

  async run(): Promise<void> {
    const working = await WorkingShop.start(this.executable, values['real-hosts'], signal)
    try {
      for (const scene of chosen) {
        await working.enter(scene)
        await sleep(settleSeconds * 1000, undefined, { signal })
        this.#add(scene, await working.measure(seconds))
      }
    } finally {
      await working.shop.close()
    }
  }

  get figures(): string[] {
    return [...new Set([...this.#results.values()].flat().flatMap(Object.keys))]
  }

  /** NaN if the scene lacks this figure. */
  median(scene: Scene, figure: string): number {
    const all = this.#results.get(scene)!.flatMap((result) => result[figure] ?? [])
    return quantile(all, 0.5)
  }

  #add(scene: Scene, { figures, details }: Costs): void {
    this.#results.getOrInsert(scene, []).push({ ...figures, ...(values.detail && details) })
    const texts = Object.entries(figures).map(([name, value]) => `${name} ${rounded(value)}`)
    console.log(`${this.name}, ${scene}: ${texts.join(', ')}, load ${loadavg()[0]!.toFixed(1)}`)
  }
}

const current = new Build('this build', values.executable)
const before = values.before === undefined ? undefined : new Build('before', values.before)
const builds = before ? [current, before] : [current]
for (let run = 0; run < runs; run++) for (const build of run % 2 ? builds.toReversed() : builds) await build.run()

function printTable(title: string, cell: (scene: Scene, figure: string) => number): void {
  const text = (value: number): string => (Number.isFinite(value) ? rounded(value) : '-')
  const rows = current.figures.map((figure) => [figure, ...chosen.map((scene) => text(cell(scene, figure)))])
  console.log(`\n${table([[title, ...chosen], ...rows])}`)
}

for (const build of builds) printTable(build.name, (scene, figure) => build.median(scene, figure))
if (before) printTable('this build / before', (...cell) => current.median(...cell) / before.median(...cell))
const summary = chosen.flatMap((scene) =>
  ['CPU %', 'disk GB/day'].flatMap((unit) => {
    const pair = ['primary', 'standby'].map((role) => current.median(scene, `${role} ${unit}`))
    return pair.some(Number.isNaN) ? [] : `${scene} ${unit} ${pair.map(rounded).join(' and ')}`
  }),
)
console.log(`shop: ${summary.join(', ')}`)
