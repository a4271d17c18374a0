/** Runs the jobs of a queue side by side, and checks what they leave on the machine. */

import { mkdirSync, mkdtempSync, readdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../inputs/cache.ts'
import { type JobOutcome, type Outcome, runJob } from './job.ts'
import { LeftoverWatch } from './leftovers.ts'
import { type Job, nextJob, type Queue } from './schedule.ts'

export interface Run {
  outcomes: Map<Job, JobOutcome>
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

const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Failed jobs leave their logs below `logs`. After Ctrl-C, it stops the running tests, removes their labs, and throws. */
export async function runQueue({ jobs, width }: Queue, logs: string = cacheDirectory('test-logs')): Promise<Run> {
  mkdirSync(logs, { recursive: true })
  const runLogs = mkdtempSync(join(logs, `${new Date().toISOString().slice(0, 16).replace(':', '')}-`))
  const outcomes = new Map<Job, JobOutcome>()
  const watch = new LeftoverWatch()
  const interruption = new AbortController()
  const { signal } = interruption
  const interrupt = (name: string) => interruption.abort(new Error(`interrupted by ${name}`))
  for (const name of stopSignals) process.once(name, interrupt)
  const waiting = [...jobs]
  const running = new Set<Job>()
  const work = async (): Promise<void> => {
    while (waiting.length > 0 && !signal.aborted) {
      const job = nextJob(waiting, [...running], width)!
      waiting.splice(waiting.indexOf(job), 1)
      running.add(job)
      const directory = join(runLogs, `${jobs.length - waiting.length}-${job.part.name.replaceAll('/', '-')}`)
      outcomes.set(job, await runJob(job, { directory, isLive: width === 1 && !job.logFile, watch, signal }))
      running.delete(job)
    }
  }
  await Promise.all(Array.from({ length: width }, () => work().catch((error) => interruption.abort(error))))
  for (const name of stopSignals) process.off(name, interrupt)
  if (readdirSync(runLogs).length === 0) rmdirSync(runLogs)
  const leftovers = leftoversOf(watch)
  if (signal.aborted) throw new Error([signal.reason.message, ...leftovers.failures].join('\n'))
  return { outcomes, leftovers }
}
