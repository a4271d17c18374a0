/** Runs `bun test` processes and reads their reports. */

import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Count, countPart } from './count.ts'
import { failuresOf } from './failures.ts'
import { root } from './parts.ts'
import type { Job, Queue } from './plan.ts'
import { withoutRoot } from './privileges.ts'

export interface Outcome extends Count {
  /** The failed tests, each as a few lines. */
  failures: string[]
}

/** When a job's output is shown: as it comes, when the job has ended, or only if it has failed. */
type Output = 'live' | 'afterwards' | 'on-failure'

const rootHint =
  'These files ran without root. If a test needs root, import test/lab/needs-root.ts or use testAsRoot of test/lab/as-root.ts.'

async function runJob({ part, files, keepsRoot }: Job, report: string, output: Output): Promise<Outcome> {
  const startedMs = performance.now()
  const title = `\n=== ${part.name}`
  if (output === 'live') console.log(title)
  const printed = output === 'live' ? 'inherit' : openSync(`${report}.log`, 'w')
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
    env: process.env,
    stdin: 'ignore',
    stdout: printed,
    stderr: printed,
    timeout: part.limitMinutes * 60_000,
    killSignal: 'SIGKILL',
  })
  const exitCode = await child.exited
  const seconds = Math.round((performance.now() - startedMs) / 1000)
  const xml = existsSync(report) ? readFileSync(report, 'utf8') : undefined
  const count = countPart(xml, child.signalCode ? null : exitCode)
  if (printed !== 'inherit') {
    closeSync(printed)
    if (output === 'afterwards' || count.failed > 0) {
      console.log(`${title}\n${readFileSync(`${report}.log`, 'utf8').trimEnd()}`)
    } else {
      const more = files.length > 1 ? ` and ${files.length - 1} more` : ''
      console.log(`${files[0]}${more}: ${count.passed} passed in ${seconds} s`)
    }
  }
  if (child.signalCode) console.log(`${part.name} was ended by ${child.signalCode} after ${seconds} s`)
  if (count.failed > 0 && !keepsRoot) console.log(rootHint)
  return { ...count, failures: failuresOf(xml ?? '') }
}

export async function runQueues(queues: readonly Queue[]): Promise<Map<Job, Outcome>> {
  const reports = mkdtempSync(join(tmpdir(), 'skein-reports-'))
  const outcomes = new Map<Job, Outcome>()
  let started = 0
  const workers = queues.flatMap(({ jobs, width }) => {
    const output = width > 1 ? 'on-failure' : queues.length > 1 ? 'afterwards' : 'live'
    const waiting = [...jobs]
    return Array.from({ length: width }, async () => {
      for (let job = waiting.shift(); job; job = waiting.shift()) {
        outcomes.set(job, await runJob(job, join(reports, `${started++}.xml`), output))
      }
    })
  })
  try {
    await Promise.all(workers)
    return outcomes
  } finally {
    rmSync(reports, { recursive: true, force: true })
  }
}
