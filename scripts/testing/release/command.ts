/**
 * `scripts/test --release` and `--rotation`. With `--needs`, they only print what scripts/test has to prepare.
 * They return no outcome if they were asked only to print.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { checkLock } from '../../inputs/check.ts'
import { type Outcome, sumOutcomes } from '../job.ts'
import { root } from '../parts.ts'
import { gateParts, selectParts } from './gate.ts'
import { type Inputs, readInputs, resultsFile } from './inputs.ts'
import { blockers, gateRule, partTable, rotationRule, rotationSummary, stepTable } from './report.ts'
import { Results } from './results.ts'
import { allowedMinutes, oldestFirst, rotationSteps, rotationWidth, turns } from './rotation.ts'
import { dueSteps, failure, type RunContext, runPart, runSideBySide } from './run.ts'
import { isLong, isNamed, type Step } from './steps.ts'

const flag = { type: 'boolean' } as const

function contextOf(steps: readonly Step[], { keyOf }: Inputs): RunContext {
  const keys = new Map(steps.map((step) => [step.name, keyOf(step)]))
  return { results: new Results(join(root, resultsFile)), keys, keyOf, directory: join(root, 'dist/release-tests') }
}

function printNeeds(steps: readonly Step[], { filesOf }: Inputs): undefined {
  const uses = (file: string) => steps.some((step) => isLong(step) && filesOf(step).has(file))
  if (steps.length > 0) console.log('build')
  const files = new Set(steps.filter(isLong).flatMap((step) => [...filesOf(step)]))
  const tests = [...files].filter((file) => /\.long\.ts$|(^|\/)test\/.*\.ts$/.test(file))
  const sources = tests.map((file) => readFileSync(join(root, file), 'utf8'))
  if (sources.some((source) => source.includes('await releaseExecutable()'))) console.log('last-release')
  if (uses('test/conformance/run.ts')) console.log('kubernetes')
  if (uses('test/clients/opentofu.long.ts')) console.log('micromamba')
  if (uses('test/clients/clients.long.ts') || uses('test/outside/keycloak-server.ts')) console.log('java-and-python')
}

export async function release(args: string[]): Promise<Outcome | undefined> {
  const options = { release: flag, list: flag, needs: flag }
  const { values, positionals: names } = parseArgs({ args, options, allowPositionals: true })
  // An update invalidates every pass, so this comes first. Its result is never recorded, because it can change any day.
  const programs = names.length === 0 && !values.list && !values.needs ? await checkLock() : undefined
  if (programs) console.log(`${programs.text}\n`)
  if (programs?.blockers.length) return sumOutcomes(programs.blockers.map(failure))
  const inputs = readInputs(root)
  const parts = selectParts(gateParts(inputs.isCheck), names)
  const steps = parts.flatMap((part) => part.steps)
  const context = contextOf(steps, inputs)
  if (values.needs) {
    const onBuild = parts.filter(({ name }) => name !== 'simulators').flatMap((part) => part.steps)
    return printNeeds(dueSteps(onBuild, context), inputs)
  }
  const rotation = names.length === 0 ? rotationSteps() : []
  for (const blocker of blockers([], rotation, context)) console.log(blocker)
  const spent = new Map<string, number>()
  const outcomes: Outcome[] = []
  for (const part of values.list ? [] : parts) {
    const startedMs = performance.now()
    outcomes.push(await runPart(part, context))
    const minutes = (performance.now() - startedMs) / 60_000
    spent.set(part.name, minutes)
    console.log(`${part.name} took ${minutes.toFixed(1)} of its ${part.allowedMinutes} minutes`)
  }
  console.log(`\n${stepTable(steps, gateRule, context)}\n\n${partTable(parts, context, spent)}\n`)
  if (values.list) return undefined
  if (programs) console.log(`${programs.text}\n`)
  const { skipped, skips, failures } = sumOutcomes(outcomes)
  // The totals count steps, because a resumed run does not repeat the tests of earlier passes.
  const passed = steps.length - dueSteps(steps, context).length
  const blocked = blockers(steps, rotation, context).map(failure)
  return sumOutcomes([{ passed, failed: 0, skipped, skips, failures }, ...blocked])
}

export async function rotate(args: string[]): Promise<Outcome | undefined> {
  const options = { rotation: flag, list: flag, needs: flag, minutes: { type: 'string' } } as const
  const { values, positionals: names } = parseArgs({ args, options, allowPositionals: true })
  const minutes = Number(values.minutes ?? (names.length > 0 || values.list ? Number.POSITIVE_INFINITY : 0))
  if (!(minutes > 0))
    throw new Error('--rotation needs --minutes with a positive number, the names of tests, or --list')
  const steps = rotationSteps().filter((step) => names.length === 0 || names.some((name) => isNamed(step, name)))
  const unknown = names.find((name) => !steps.some((step) => isNamed(step, name)))
  if (unknown !== undefined)
    throw new Error(`the rotation has no test ${unknown}: scripts/test --rotation --list shows them`)
  const inputs = readInputs(root)
  if (values.needs) return printNeeds(steps, inputs)
  const context = contextOf(steps, inputs)
  const endMs = performance.now() + minutes * 60_000
  const due = turns(values.list ? [] : steps, context.results, () => (endMs - performance.now()) / 60_000)
  const endMsOf = (step: Step) => performance.now() + allowedMinutes(step, context.results) * 60_000
  const outcome = await runSideBySide(due, Math.min(rotationWidth, steps.length), endMsOf, context)
  console.log(`\n${stepTable(oldestFirst(steps, context.results), rotationRule, context)}\n`)
  console.log(rotationSummary(steps, context))
  if (values.list) return undefined
  return outcome.passed + outcome.failed + outcome.skipped > 0
    ? outcome
    : failure(`no test fits into ${minutes} minutes: raise --minutes`)
}
