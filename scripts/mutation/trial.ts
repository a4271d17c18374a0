/** Runs one test file against one mutant, without changing the working tree. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { root } from '../../test/checks/source-files.ts'

/** `undecided`: the test ran out of wall time or was killed from outside, which a busy machine can also cause. */
export type Verdict = 'killed' | 'survived' | 'undecided'

interface Cost {
  cpuSeconds: number
  wallSeconds: number
}

interface Run extends Cost {
  verdict: Verdict
  isLoaded: boolean
  output: string
}

/** No real timer in the tested code gives up sooner, so an earlier failure is not caused by a slow machine. */
const shortestDeadlineMs = 2000
const baselines = new Map<string, Run>()

async function run(test: string, file: string, source: string, limit: Cost): Promise<Run> {
  const directory = mkdtempSync(join(tmpdir(), 'skein-mutant-'))
  try {
    const [mutant, log] = [join(directory, 'mutant'), join(directory, 'log')]
    writeFileSync(mutant, source)
    const startMs = performance.now()
    const command = [
      process.execPath,
      'test',
      '--bail',
      '--timeout=0',
      '--preload',
      join(import.meta.dir, 'preload.ts'),
    ]
    const limited = `ulimit -c 0; ulimit -t ${Math.ceil(limit.cpuSeconds) + 1}; exec "$@"`
    const child = Bun.spawn(['sh', '-c', limited, 'sh', ...command, resolve(root, test)], {
      cwd: root,
      env: { ...process.env, TMPDIR: directory, SKEIN_MUTANT: mutant, SKEIN_MUTATED_FILE: resolve(root, file) },
      stdio: ['ignore', 'ignore', Bun.file(log)],
      timeout: Math.ceil(limit.wallSeconds * 1000),
      killSignal: 'SIGKILL',
    })
    await child.exited
    const output = readFileSync(log, 'utf8')
    const cpuSeconds = Number(child.resourceUsage()!.cpuTime.total) / 1e6
    const hasFailed = child.signalCode ? cpuSeconds >= limit.cpuSeconds : !/(?:test|hook) timed out/.test(output)
    return {
      verdict: child.exitCode === 0 ? 'survived' : hasFailed ? 'killed' : 'undecided',
      isLoaded: existsSync(`${mutant}.loaded`),
      output,
      cpuSeconds,
      wallSeconds: (performance.now() - startMs) / 1000,
    }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Throws if the test fails on the unchanged code, or without having loaded the mutant. */
export async function tryMutant(test: string, file: string, source: string): Promise<Verdict | 'not loaded'> {
  // Throws on a syntax error, which would otherwise count as a kill.
  new Bun.Transpiler({ loader: 'ts' }).scan(source)
  const original = readFileSync(resolve(root, file), 'utf8')
  const baseline = baselines.get(test) ?? (await run(test, file, original, { cpuSeconds: 300, wallSeconds: 3600 }))
  if (baseline.verdict !== 'survived') throw new Error(`${test} fails without a mutant:\n${baseline.output}`)
  baselines.set(test, baseline)
  const limit = { cpuSeconds: 0.5 + 4 * baseline.cpuSeconds, wallSeconds: 5 + 4 * baseline.wallSeconds }
  let result = await run(test, file, source, limit)
  const mayBeLate = Number(/^\(fail\) .* \[([\d.]+)ms\]$/m.exec(result.output)?.[1]) > shortestDeadlineMs
  if (result.verdict === 'killed' && mayBeLate) result = await run(test, file, source, limit)
  if (result.isLoaded) return result.verdict
  if (result.verdict === 'killed') throw new Error(`${test} failed before it loaded ${file}:\n${result.output}`)
  return 'not loaded'
}
