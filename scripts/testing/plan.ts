/** From the arguments of `scripts/test` to the processes that it starts. */

import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { affectedTests, describeSelection } from './affected.ts'
import { dependencyGraph, importGraph } from './dependencies.ts'
import { allParts, chosenParts, lanesOf, longParts, type Part, root } from './parts.ts'
import { type Privileges, privilegesOf } from './privileges.ts'
import { changedFiles, readRepository } from './repository.ts'

/** One `bun test` process. */
export interface Job {
  part: Part
  files: string[]
  keepsRoot: boolean
  environment?: Record<string, string | undefined>
  /** Keeps the output in this file, and shows it only after a failure. */
  logFile?: string
}

/** Jobs that start in order, `width` at a time. */
export interface Queue {
  jobs: Job[]
  width: number
}

export interface Plan {
  parts: Part[]
  /** They run at the same time. A queue that has finished takes jobs from the end of the first. */
  queues: Queue[]
  needsRoot: boolean
  isFullRun: boolean
  isListOnly: boolean
  /** What was selected and why; printed first. */
  explanation: string
  /** For long runs that choose among the tests of other programs. */
  pattern?: string
}

/** Files in one process share the time to load modules, but small jobs keep all cores busy until the end. */
const filesPerJob = 8

function only(parts: readonly Part[], isWanted: (file: string) => boolean): Part[] {
  return parts.map((part) => ({ ...part, files: part.files.filter(isWanted) })).filter(({ files }) => files.length > 0)
}

/** Two lanes, as in a full run. In each part, the files that use root run in a process of their own. */
export function inLanes(parts: readonly Part[], { usesRoot }: Privileges): Queue[] {
  const jobsOf = (part: Part) =>
    [...Map.groupBy(part.files, usesRoot)].map(([keepsRoot, files]) => ({ part, files, keepsRoot }))
  return lanesOf(parts).map((lane) => ({ jobs: lane.flatMap(jobsOf), width: 1 }))
}

/** Small jobs on all cores. There are two jobs per core, because many tests wait for timers and disks. */
export function inParallel(parts: readonly Part[], keepsRoot: (file: string) => boolean, cores: number): Queue[] {
  const jobs: Job[] = []
  for (const part of parts) {
    for (const [withRoot, files] of Map.groupBy(part.files, keepsRoot)) {
      for (let at = 0; at < files.length; at += filesPerJob) {
        jobs.push({ part, files: files.slice(at, at + filesPerJob), keepsRoot: withRoot })
      }
    }
  }
  // Files that are a part by themselves start servers and take longest, so they start first.
  jobs.sort((a, b) => Number(b.part.files.length === 1) - Number(a.part.files.length === 1))
  return [{ jobs, width: 2 * cores }]
}

function changedParts(base: string | undefined, isWanted: (file: string) => boolean) {
  const changed = changedFiles(root, base)
  const parts = allParts()
  const tests = parts.flatMap((part) => part.files)
  const affected = affectedTests(changed.files, tests, dependencyGraph(readRepository(root, changed.files)))
  const selection = new Map([...affected].filter(([file]) => isWanted(file)))
  const leftOut = affected.size - selection.size
  const summary =
    `Files changed since ${changed.base}: ${changed.files.length}. Test files selected: ${selection.size} of ${tests.length}.` +
    (leftOut > 0 ? ` Affected, but left out because they need root: ${leftOut}.` : '')
  return { parts: only(parts, (file) => selection.has(file)), explanation: describeSelection(selection) + summary }
}

/** Throws on arguments that make no sense. */
export function planRun(args: string[]): Plan {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: { long: { type: 'string' }, list: { type: 'boolean' }, quick: { type: 'boolean' } },
  })
  const [mode, ...rest] = positionals
  const common = { isListOnly: values.list === true, isFullRun: args.length === 0 }
  const listing = (parts: Part[]) => (values.list ? parts.flatMap((part) => part.files).join('\n') : '')
  if (values.quick && mode !== 'changed') throw new Error('--quick is an option of `changed`: use `scripts/test quick`')

  if (values.long !== undefined) {
    const parts = longParts(values.long)
    if (parts.length === 0) throw new Error(`no long runs (*.long.ts) at ${values.long}`)
    const queues = [{ jobs: parts.map((part) => ({ part, files: part.files, keepsRoot: true })), width: 1 }]
    return { ...common, parts, queues, needsRoot: false, explanation: listing(parts), pattern: mode }
  }

  const privileges = privilegesOf(importGraph(readRepository(root)))
  const isQuick = mode === 'quick' || values.quick === true
  const isWanted = (file: string) => !isQuick || !privileges.needsRoot(file)
  let parts: Part[]
  let explanation: string
  if (mode === 'changed') {
    if (rest.length > 1) throw new Error('`changed` takes one branch or commit: scripts/test changed [BASE]')
    ;({ parts, explanation } = changedParts(rest[0], isWanted))
  } else {
    parts = only(chosenParts(isQuick ? rest : positionals), isWanted)
    if (parts.length === 0) throw new Error(`all tests at ${rest.join(', ')} need root: run them without \`quick\``)
    explanation = listing(parts)
  }
  const needsRoot = parts.some(({ files }) => files.some(privileges.needsRoot))
  const queues =
    isQuick || (mode === 'changed' && !needsRoot)
      ? inParallel(parts, (file) => !isQuick && privileges.usesRoot(file), availableParallelism())
      : inLanes(parts, privileges)
  return { ...common, parts, queues, needsRoot, explanation }
}
