/**
 * `scripts/test`: runs the tests that its arguments select, and sums up in the last line. With `--needs-root` as the first
 * argument it runs nothing, and prints `yes` if a selected test needs root.
 */

import { join } from 'node:path'
import type { Target } from '../payload/packages.ts'
import { compareWithDebian } from '../payload/security.ts'
import { type Outcome, runQueues } from './job.ts'
import { root } from './parts.ts'
import { planRun } from './plan.ts'

function sum(outcomes: readonly Outcome[]): Outcome {
  const total: Outcome = { passed: 0, failed: 0, skipped: 0, failures: [] }
  for (const outcome of outcomes) {
    for (const key of ['passed', 'failed', 'skipped'] as const) total[key] += outcome[key]
    total.failures.push(...outcome.failures)
  }
  return total
}

function printPart(name: string, { passed, failed, skipped, failures }: Outcome): void {
  const more = `${skipped > 0 ? `, ${skipped} skipped` : ''}${failed > 0 ? `, ${failed} failed` : ''}`
  console.log(`${failed > 0 ? 'FAIL' : 'ok  '} ${name}: ${passed} passed${more}`)
  // Named here as well, because a truncated log often keeps only the lines around the first FAIL.
  for (const failure of failures) console.log(`     ${failure.split('\n', 1)[0]}`)
}

async function packedParts(): Promise<string> {
  const { text } = await compareWithDebian(`linux-${process.arch}` as Target, join(root, 'dist'))
  return `\n${text}`
}

async function main(args: string[]): Promise<number> {
  if (args[0] === '--needs-root') {
    console.log(planRun(args.slice(1)).needsRoot ? 'yes' : 'no')
    return 0
  }
  const plan = planRun(args)
  if (plan.explanation) console.log(plan.explanation)
  if (plan.isListOnly) return 0
  if (plan.pattern) process.env.SKEIN_PATTERN = plan.pattern
  const outcomes = [...(await runQueues(plan.queues))]
  console.log('')
  for (const part of plan.parts) {
    printPart(part.name, sum(outcomes.filter(([job]) => job.part === part).map(([, outcome]) => outcome)))
  }
  // A full run says whether the executable needs a new build; that is no failure of what was tested.
  if (plan.isFullRun) console.log(await packedParts())
  const total = sum(outcomes.map(([, outcome]) => outcome))
  if (total.failures.length > 0) console.log(`\nfailed:\n${total.failures.join('\n')}\n`)
  if (total.skipped > 0) console.log(`${total.skipped} skipped`)
  console.log(`${total.passed} passed, ${total.failed} failed`)
  return total.failed === 0 ? 0 : 1
}

try {
  process.exitCode = await main(process.argv.slice(2))
} catch (error) {
  console.error(`test: ${(error as Error).message}`)
  console.log('0 passed, 1 failed')
  process.exitCode = 2
}
