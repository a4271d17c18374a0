/**
 * `scripts/test`: runs the tests that its arguments select, and sums up in the last line. With `--needs-root` as the first
 * argument it runs nothing, and prints `yes` if a selected test needs root.
 */

import { describeUpdates } from '../inputs/update.ts'
import { costOf, readCosts, recordCosts } from './costs.ts'
import { type Outcome, sumOutcomes } from './job.ts'
import { planRun } from './plan.ts'
import { runQueue } from './queue.ts'
import { release, rotate } from './release/command.ts'
import { budgets } from './tiers.ts'

function printPart(name: string, { passed, failed, skipped, failures }: Outcome): void {
  const more = `${skipped > 0 ? `, ${skipped} skipped` : ''}${failed > 0 ? `, ${failed} failed` : ''}`
  console.log(`${failed > 0 ? 'FAIL' : 'ok  '} ${name}: ${passed} passed${more}`)
  // Named here as well, because a truncated log often keeps only the lines around the first FAIL.
  for (const failure of failures) console.log(`     ${failure.split('\n', 1)[0]}`)
}

function printTotal({ passed, failed, skipped, failures, skips }: Outcome): number {
  if (skipped > 0) console.log(`\n${skipped} skipped:\n${skips.map((skip) => `  ${skip}`).join('\n')}`)
  if (failures.length > 0) console.log(`\nfailed:\n${failures.join('\n')}\n`)
  console.log(`${passed} passed, ${failed} failed`)
  return failed === 0 ? 0 : 1
}

function skippedFile(file: string): Outcome {
  const { tests } = costOf([file], readCosts())
  return { passed: 0, failed: 0, skipped: tests, failures: [], skips: [`${file}: the whole file (needs root)`] }
}

function printOtherTier(files: readonly string[]): void {
  console.log(`
\`scripts/test --all\` adds ${costOf(files, readCosts()).tests} tests in ${files.length} files: the slow unit tests, and the shipped build with clusters, faults,
packages and a browser. It needs root, installs more Debian packages, compiles the bundled programs once, and then
takes about ${budgets.all.minutes} minutes on two cores.
`)
}

async function main(args: string[]): Promise<number> {
  if (args[0] === '--needs-root') {
    console.log(planRun(args.slice(1)).needsRoot ? 'yes' : 'no')
    return 0
  }
  if (args.includes('--release') || args.includes('--rotation')) {
    const outcome = await (args.includes('--release') ? release : rotate)(args)
    return outcome ? printTotal(outcome) : 0
  }
  const plan = planRun(args)
  if (plan.explanation) console.log(plan.explanation)
  if (plan.isListOnly) return 0
  if (plan.pattern) process.env.SKEIN_PATTERN = plan.pattern
  const run = await runQueue(plan.queue)
  const outcomes = [...run.outcomes]
  if (plan.recordsCosts) recordCosts(new Map(outcomes.flatMap(([, { costs }]) => [...costs])))
  console.log('')
  for (const part of plan.parts) {
    printPart(part.name, sumOutcomes(outcomes.filter(([job]) => job.part === part).map(([, outcome]) => outcome)))
  }
  if (run.leftovers.failed > 0) printPart('clean-up', run.leftovers)
  // A full run says whether the executable needs a new build; that is no failure of what was tested.
  if (plan.isFullRun) console.log(`\n${describeUpdates()}`)
  if (plan.otherFiles.length > 0) printOtherTier(plan.otherFiles)
  return printTotal(sumOutcomes([...run.outcomes.values(), run.leftovers, ...plan.skippedFiles.map(skippedFile)]))
}

try {
  process.exitCode = await main(process.argv.slice(2))
} catch (error) {
  console.error(`test: ${(error as Error).message}`)
  console.log('0 passed, 1 failed')
  process.exitCode = 2
}
