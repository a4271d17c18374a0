/** From the arguments of `scripts/test` to the processes that it starts. */

import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { hasRoot } from '../../test/lab/root.ts'
import { affectedTests, describeSelection } from './affected.ts'
import { readCosts } from './costs.ts'
import { dependencyGraph, type Graph, importGraph } from './dependencies.ts'
import { allParts, chosenParts, longParts, only, type Part, root } from './parts.ts'
import { privilegesOf } from './privileges.ts'
import { changedFiles, readRepository } from './repository.ts'
import { type Queue, queueOf } from './schedule.ts'
import { defaultTier } from './tiers.ts'

export interface Plan {
  parts: Part[]
  queue: Queue
  /** Files of the default tier that cannot run, because this process has no root. */
  skippedFiles: string[]
  /** What `--all` adds to the default tier. */
  otherFiles: string[]
  recordsCosts: boolean
  needsRoot: boolean
  isFullRun: boolean
  isListOnly: boolean
  /** What was selected and why; printed first. */
  explanation: string
  /** For long runs that choose among the tests of other programs. */
  pattern?: string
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

const flag = { type: 'boolean', default: false } as const
const options = { long: { type: 'string' }, list: flag, quick: flag, all: flag, record: flag } as const
const filesOf = (parts: readonly Part[]): string[] => parts.flatMap(({ files }) => files)

let repositoryImports: Graph | undefined

/** Throws on arguments that make no sense. */
export function planRun(args: string[], machine = { hasRoot, cores: availableParallelism() }): Plan {
  const { values, positionals } = parseArgs({ args, allowPositionals: true, options })
  const [mode, ...rest] = positionals
  if (values.quick && mode !== 'changed') throw new Error('--quick is an option of `changed`: use `scripts/test quick`')
  if (values.all && (mode ?? values.long) !== undefined)
    throw new Error('--all runs every part: leave it out to select tests')
  const common = { isListOnly: values.list, isFullRun: values.all, recordsCosts: values.record }
  const listing = (parts: Part[]) => (values.list ? filesOf(parts).join('\n') : '')
  const leftOut: Pick<Plan, 'skippedFiles' | 'otherFiles'> = { skippedFiles: [], otherFiles: [] }

  if (values.long !== undefined) {
    if (values.record) throw new Error('--record does not apply to long tests: scripts/test --rotation records them')
    const parts = longParts(values.long)
    if (parts.length === 0) throw new Error(`no long runs (*.long.ts) at ${values.long}`)
    const queue = { jobs: parts.map((part) => ({ part, files: part.files, keepsRoot: true })), width: 1 }
    return { ...common, ...leftOut, parts, queue, needsRoot: false, explanation: listing(parts), pattern: mode }
  }

  repositoryImports ??= importGraph(readRepository(root))
  const privileges = privilegesOf(repositoryImports)
  const costs = readCosts()
  const isQuick = mode === 'quick' || values.quick
  const isWanted = (file: string) => !isQuick || !privileges.needsRoot(file)
  let parts: Part[]
  let explanation: string | undefined
  if (mode === 'changed') {
    if (rest.length > 1) throw new Error('`changed` takes one branch or commit: scripts/test changed [BASE]')
    ;({ parts, explanation } = changedParts(rest[0], isWanted))
  } else if (mode === undefined && !values.all) {
    const [all, isInTier] = [allParts(), defaultTier(repositoryImports, costs)]
    const canRun = (file: string) => machine.hasRoot || !privileges.needsRoot(file)
    parts = only(all, (file) => isInTier(file) && canRun(file))
    leftOut.skippedFiles = filesOf(all).filter((file) => isInTier(file) && !canRun(file))
    leftOut.otherFiles = filesOf(all).filter((file) => !isInTier(file))
  } else {
    parts = only(chosenParts(isQuick ? rest : positionals), isWanted)
    if (parts.length === 0) throw new Error(`all tests at ${rest.join(', ')} need root: run them without \`quick\``)
  }
  const needsRoot = filesOf(parts).some(privileges.needsRoot)
  const queue = queueOf(parts, (file) => !isQuick && privileges.usesRoot(file), costs, machine.cores)
  return { ...common, ...leftOut, parts, queue, needsRoot, explanation: explanation ?? listing(parts) }
}
