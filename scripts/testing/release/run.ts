/** Runs the parts of `scripts/test --release`, and keeps each step's result, so that a second run continues the first. */

import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { tableText } from '../../../agent/framework/command/table-text.ts'
import { readRecord } from '../../inputs/cache.ts'
import { type Outcome, sumOutcomes } from '../job.ts'
import { runQueue } from '../queue.ts'
import { environmentOf } from './environment.ts'
import { partMinutes, type ReleasePart, type Step } from './parts.ts'

export interface StepResult extends Outcome {
  part: string
  step: string
  commit: string
  startedAt: string
  seconds: number
}

export interface ReleaseRun {
  /** With `-modified`, earlier results are not reused, because they may be of other code. */
  commit: string
  /** Gets a result and a log for each step. */
  directory: string
  /** Of each part. */
  limitMinutes?: number
}

async function runStep(step: Step, limitMinutes: number, logFile: string): Promise<Outcome> {
  const { name, file } = step
  if (limitMinutes <= 0) {
    const failures = [`${name} was not started, because its part had no time left: run the part again`]
    return { passed: 0, failed: 1, skipped: 0, failures, skips: [] }
  }
  const files = [file]
  const job = { part: { name, files, limitMinutes }, files, keepsRoot: true, environment: environmentOf(step), logFile }
  const { outcomes, leftovers } = await runQueue({ jobs: [job], width: 1 }, dirname(logFile))
  const outcome = sumOutcomes([outcomes.get(job)!, leftovers])
  if (outcome.passed + outcome.failed + outcome.skipped === 0)
    return { ...outcome, failed: 1, failures: [`${name} has no tests`] }
  // A release is not tested by a test that did not run.
  const failures = [...outcome.failures, ...outcome.skips.map((skip) => `skipped: ${skip}`)]
  return { ...outcome, failed: outcome.failed + outcome.skipped, failures }
}

/** Steps that have passed at this commit are not run again. */
export async function runRelease(parts: readonly ReleasePart[], run: ReleaseRun): Promise<StepResult[]> {
  const { commit, directory, limitMinutes = partMinutes } = run
  const canResume = /^[0-9a-f]+$/.test(commit)
  const results: StepResult[] = []
  mkdirSync(directory, { recursive: true })
  for (const part of parts) {
    const endMs = performance.now() + limitMinutes * 60_000
    for (const step of part.steps) {
      const path = join(directory, step.name.replaceAll(/[/:]/g, '_'))
      const file = `${path}.json`
      const earlier = canResume ? readRecord<StepResult>(file) : undefined
      if (earlier?.failed === 0) {
        results.push(earlier)
        continue
      }
      console.log(`${part.name}: ${step.name}, about ${step.minutes} min, log in ${path}.log`)
      const [startedAt, startedMs] = [new Date().toISOString(), performance.now()]
      const outcome = await runStep(step, Math.min(2 * step.minutes, (endMs - startedMs) / 60_000), `${path}.log`)
      const seconds = Math.round((performance.now() - startedMs) / 1000)
      const result = { part: part.name, step: step.name, commit, startedAt, seconds, ...outcome }
      writeFileSync(`${file}.new`, `${JSON.stringify(result, undefined, 2)}\n`)
      renameSync(`${file}.new`, file)
      results.push(result)
    }
  }
  return results
}

export function resultTable(results: readonly StepResult[]): string {
  const rows = results.map(({ part, step, passed, failed, skipped, seconds }) => {
    const result = failed === 0 ? 'passed' : failed === skipped ? 'SKIPPED' : 'FAILED'
    return [part, step, result, `${passed}/${passed + failed}`, (seconds / 60).toFixed(1)]
  })
  return tableText(['PART', 'TEST', 'RESULT', 'PASSED', 'MINUTES'], rows)
}
