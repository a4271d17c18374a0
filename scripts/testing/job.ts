/** Runs `bun test` processes and reads their reports. */

import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addonDirectory } from '../../test/lab/addon-directory.ts'
import { hasRoot } from '../../test/lab/root.ts'
import { type Count, countPart } from './count.ts'
import { failuresOf } from './failures.ts'
import { LeftoverWatch } from './leftovers.ts'
import { root } from './parts.ts'
import type { Job, Queue } from './plan.ts'
import { withoutRoot } from './privileges.ts'
import { skipsOf } from './skips.ts'

export interface Outcome extends Count {
  /** The failed tests, each as a few lines. */
  failures: string[]
  /** The skipped tests with their reasons. */
  skips: string[]
}

/** When a job's output is shown: as it comes, when the job has ended, or only if it has failed. */
type Output = 'live' | 'afterwards' | 'on-failure'

const rootHint =
  'These files ran without root. If a test needs root, import test/lab/needs-root.ts or use testAsRoot of test/lab/as-root.ts.'

/** A test that failed or was killed may not have closed its labs, whose nodes would disturb the next tests. */
async function removeLabsOf(pid: number): Promise<void> {
  await Bun.spawn([process.execPath, join(root, 'test/lab/remove-left.ts'), `${pid}`], { stderr: 'inherit' }).exited
}

async function runJob(
  job: Job,
  report: string,
  output: Output,
  watch: LeftoverWatch,
  signal: AbortSignal,
): Promise<Outcome> {
  const { part, files, keepsRoot, logFile = `${report}.log` } = job
  const startedMs = performance.now()
  const title = `\n=== ${part.name}`
  if (output === 'live') console.log(title)
  const printed = output === 'live' ? 'inherit' : openSync(logFile, 'w')
  const command = [
    process.execPath,
    'test',
    // Tests end when what they wait for has happened. The default of 5 s fails on a busy machine.
    '--timeout=120000',
    '--reporter=junit',
    `--reporter-outfile=${report}`,
    ...files.map((file) => `./${file}`),
  ]
  const child = Bun.spawn(keepsRoot ? command : withoutRoot(command), {
    cwd: root,
    env: { ...process.env, SKEIN_ADDON_DIRECTORY: addonDirectory, ...job.environment },
    stdin: 'ignore',
    stdout: printed,
    stderr: printed,
    timeout: Math.ceil(part.limitMinutes * 60_000),
    signal,
    killSignal: 'SIGKILL',
  })
  const ended = watch.track(part.name, child.pid)
  const exitCode = await child.exited
  ended()
  const seconds = Math.round((performance.now() - startedMs) / 1000)
  const xml = existsSync(report) ? readFileSync(report, 'utf8') : undefined
  const count = countPart(xml, child.signalCode ? null : exitCode)
  const failures = failuresOf(xml ?? '')
  if (printed !== 'inherit') {
    closeSync(printed)
    if (output === 'afterwards' || count.failed > 0) {
      console.log(`${title} (${seconds} s)\n${readFileSync(logFile, 'utf8').trimEnd()}`)
    } else {
      const more = files.length > 1 ? ` and ${files.length - 1} more` : ''
      console.log(`${files[0]}${more}: ${count.passed} passed in ${seconds} s`)
    }
  }
  if (child.signalCode) {
    failures.push(`${part.name} was ended by ${child.signalCode} after ${seconds} s`)
    console.log(failures.at(-1))
  }
  if (count.failed > 0 && keepsRoot && hasRoot) await removeLabsOf(child.pid)
  if (count.failed > 0 && !keepsRoot) console.log(rootHint)
  return { ...count, failures, skips: skipsOf(xml ?? '') }
}

export interface Run {
  outcomes: Map<Job, Outcome>
  /** What the jobs left on the machine. It counts as one failed test. */
  leftovers: Outcome
}

function leftoversOf(watch: LeftoverWatch): Outcome {
  const { own, unattributed } = watch.finish()
  if (unattributed.length > 0) {
    console.log(
      `\nNot checked, because other nodes or tests run on this machine: ${unattributed.length} new namespaces, loop devices or files.`,
    )
  }
  const failures = own.map((resource) => `left behind: ${resource}`)
  return { passed: 0, failed: Math.min(1, own.length), skipped: 0, failures, skips: [] }
}

export function sumOutcomes(outcomes: readonly Outcome[]): Outcome {
  const total: Outcome = { passed: 0, failed: 0, skipped: 0, failures: [], skips: [] }
  for (const outcome of outcomes) {
    for (const key of ['passed', 'failed', 'skipped'] as const) total[key] += outcome[key]
    for (const key of ['failures', 'skips'] as const) total[key].push(...outcome[key])
  }
  return total
}

const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** After Ctrl-C, it stops the running tests, removes their labs, and throws. */
export async function runQueues(queues: readonly Queue[]): Promise<Run> {
  const reports = mkdtempSync(join(tmpdir(), 'skein-reports-'))
  const outcomes = new Map<Job, Outcome>()
  const watch = new LeftoverWatch()
  const interruption = new AbortController()
  const { signal } = interruption
  const interrupt = (name: string) => interruption.abort(new Error(`interrupted by ${name}`))
  for (const name of stopSignals) process.once(name, interrupt)
  let started = 0
  const waiting = queues.map(({ jobs }) => [...jobs])
  const workers = queues.flatMap(({ width }, index) => {
    const usual = width > 1 ? 'on-failure' : queues.length > 1 ? 'afterwards' : 'live'
    const next = () => waiting[index]!.shift() ?? waiting[0]!.pop()
    return Array.from({ length: width }, async () => {
      for (let job = next(); job && !signal.aborted; job = next()) {
        const output = job.logFile === undefined ? usual : 'on-failure'
        outcomes.set(job, await runJob(job, join(reports, `${started++}.xml`), output, watch, signal))
      }
    })
  })
  try {
    await Promise.all(workers)
    const leftovers = leftoversOf(watch)
    if (signal.aborted) throw new Error([signal.reason.message, ...leftovers.failures].join('\n'))
    return { outcomes, leftovers }
  } finally {
    for (const name of stopSignals) process.off(name, interrupt)
    rmSync(reports, { recursive: true, force: true })
  }
}
