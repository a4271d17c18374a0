/**
 * Compares one Skein node with one stock Kubernetes node; see docs/internals/benchmarks.md. Needs root, dist/skein and Go.
 *
 *   scripts/bench whole-node [--rounds 5] [--sides stock,skein] [--rows ROW,...] [--rest 90] [--measure 60] [--executable FILE]
 *
 * `--rest` and `--measure` are the seconds of the idle scene. rows.ts lists the rows. A round takes about five minutes.
 * A shorter rest counts the delayed writes of the pods' creation as idle disk writes.
 */
import '../lab/needs-root.ts'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { openPayload } from '../../agent/payload/payload.ts'
import { median } from '../../mesh/consensus/median.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { fetchPackages } from '../fixtures/images/packages.ts'
import { output } from '../lab/command.ts'
import { builtExecutable } from '../lab/lab.ts'
import type { RoundOptions, RoundReply } from './round.ts'
import { figure, type Results, type Row, report, rows, type Scene, type Side } from './rows.ts'
import { stockPrograms } from './stock.ts'

const text = (value: string) => ({ type: 'string', default: value }) as const
const { values } = parseArgs({
  options: {
    rounds: text('5'),
    sides: text('stock,skein'),
    rows: text(Object.keys(rows).join()),
    rest: text('90'),
    measure: text('60'),
    executable: text(builtExecutable),
  },
})

function choices<T extends string>(option: 'sides' | 'rows', known: string[]): T[] {
  const unknown = values[option].split(',').find((name) => !known.includes(name))
  if (unknown !== undefined) throw new Error(`--${option} has no "${unknown}": choose from ${known.join(', ')}`)
  return values[option].split(',') as T[]
}

function count(option: 'rounds' | 'rest' | 'measure'): number {
  if (!/^[1-9]\d*$/.test(values[option])) throw new Error(`--${option} must be a positive whole number`)
  return Number(values[option])
}

const sides = choices<Side>('sides', ['stock', 'skein'])
const scenes = new Set<Scene>(['begin', ...choices<Row>('rows', Object.keys(rows)).map((row) => rows[row][0])])
const [rounds, restMs, measureMs] = [count('rounds'), count('rest') * 1000, count('measure') * 1000]
const earlyScenes: Scene[] = ['begin', 'single', 'slow', 'job', 'many']
const lateScenes: Scene[] = ['exec', 'tcp', 'dns', 'rolling', 'power', 'namespace']
if (scenes.has('idle') || lateScenes.some((scene) => scenes.has(scene))) scenes.add('many')

/** One side's round, in a process with its own network and mounts. */
class Round {
  readonly values: RoundReply = {}
  readonly #child: Bun.Subprocess
  #replied = (_: RoundReply): void => {}

  constructor(readonly options: RoundOptions) {
    const namespaces = ['unshare', '--net', '--mount', '--propagation', 'private']
    this.#child = Bun.spawn(
      [...namespaces, process.execPath, join(import.meta.dir, 'round.ts'), JSON.stringify(options)],
      {
        env: { PATH: process.env.PATH, HOME: process.env.HOME },
        stdio: ['ignore', 'inherit', 'inherit'],
        ipc: (reply: RoundReply) => this.#replied(reply),
      },
    )
  }

  /** A round whose scene fails has printed why, and has ended. Its earlier values still count. */
  async play(names: Scene[]): Promise<void> {
    for (const scene of names.filter((name) => scenes.has(name))) {
      const { promise, resolve } = Promise.withResolvers<RoundReply>()
      this.#replied = resolve
      if (this.#child.exitCode === null && this.#child.signalCode === null) this.#child.send(scene)
      const reply = await Promise.race([promise, this.#child.exited])
      if (typeof reply === 'number') return
      Object.assign(this.values, reply)
    }
  }

  async end(): Promise<void> {
    this.#child.kill()
    if ((await this.#child.exited) !== 0) process.exitCode = 1
  }
}

const scratch = mkdtempSync(join(tmpdir(), 'skein-whole-node-'))
const results: Results = { stock: {}, skein: {} }
let isInterrupted = false
process.on('SIGINT', () => {
  isInterrupted = true
})
try {
  const [tools, executable, payload] = [join(scratch, 'tools'), join(scratch, 'skein'), join(scratch, 'payload')]
  for (const file of fetchPackages(['iperf3', 'libiperf0', 'libsctp1', 'dnsperf', 'libldns3', 'libnghttp2-14']))
    await output(['dpkg-deb', '-x', file, tools])
  // A copy, so that no other process on the machine shares its pages.
  copyFileSync(values.executable, executable)
  await openPayload({ directory: payload, log: silentLogger })
  const programs = sides.includes('stock') ? await stockPrograms() : ''
  const images = makeImages(['busybox', 'nginx'])
  const shared = { tools, executable, runtime: join(payload, 'current'), programs, images, restMs, measureMs }
  await output(['sync', '-f', scratch])
  for (let number = 1; number <= rounds && !isInterrupted; number++) {
    const [startMs, load] = [performance.now(), loadavg()[0]!]
    const pair = sides.map((side) => new Round({ ...shared, side, directory: join(scratch, `${side}-${number}`) }))
    // The sides take turns, but rest and idle at the same time, which nearly halves a round.
    for (const round of pair) await round.play(earlyScenes)
    await Promise.all(pair.map((round) => round.play(['idle'])))
    for (const round of pair) await round.play(lateScenes).finally(() => round.end())
    console.log(
      `round ${number} took ${figure((performance.now() - startMs) / 1000)} s; load before it: ${load.toFixed(2)}`,
    )
    for (const { options, values } of pair) {
      const medians = Object.entries(values).map(([row, all]) => [row as Row, median(all)!] as const)
      for (const [row, value] of medians) results[options.side][row] = [...(results[options.side][row] ?? []), value]
      console.log(`  ${options.side}: ${medians.map(([row, value]) => `${row} ${figure(value)}`).join(', ')}`)
    }
  }
} finally {
  console.log(report(results))
  rmSync(scratch, { recursive: true, force: true })
}
