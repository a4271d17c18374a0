/** Which tests a change can affect, and why. When in doubt, a test is selected. */

import { dependentsOf, type Graph, isDocumentation, isSource } from './dependencies.ts'

/** For each selected test file, the reason. */
export type Selection = Map<string, string>

/** These decide how every test runs. */
const globalInputs = [
  '.ci/run',
  'bun.lock',
  'bunfig.toml',
  'package.json',
  'scripts/machine.sh',
  'scripts/test',
  'scripts/toolchain.sh',
  'test/lab/own-configuration.ts',
  'tsconfig.json',
]

/** Only the checks read these. */
const checkedOnly = ['.gitignore', 'biome.json']

/** Tests that read the whole repository. */
const isCheck = (test: string) => test.startsWith('test/checks/') || test.startsWith('scripts/testing/')

/** Why a change to `file` selects every test, if it does. */
function reasonForAll(file: string, used: ReadonlySet<string>): string | undefined {
  if (globalInputs.includes(file) || file.endsWith('/package.json')) return `${file} affects every test`
  if (used.has(file) || isSource(file) || isDocumentation(file) || checkedOnly.includes(file)) return undefined
  return `it is not known which tests read ${file}`
}

function pathToChange(test: string, next: ReadonlyMap<string, string | undefined>): string {
  const path: string[] = []
  for (let file = next.get(test); file !== undefined; file = next.get(file)) path.push(file)
  return path.length === 0 ? 'changed' : `uses ${path.join(' -> ')}`
}

/** `changed` includes deleted files; `tests` are all test files that exist. */
export function affectedTests(changed: readonly string[], tests: readonly string[], graph: Graph): Selection {
  const selection: Selection = new Map()
  if (changed.length === 0) return selection
  const used = new Set([...graph.values()].flat())
  const forAll = changed.map((file) => reasonForAll(file, used)).find((reason) => reason !== undefined)
  const dependents = dependentsOf(graph, changed)
  for (const test of tests) {
    if (forAll !== undefined) selection.set(test, forAll)
    else if (dependents.has(test)) selection.set(test, pathToChange(test, dependents))
    else if (isCheck(test)) selection.set(test, 'reads the whole repository')
  }
  return selection
}

/** The selected files, grouped by reason. */
export function describeSelection(selection: Selection): string {
  const groups = Map.groupBy(selection.keys(), (test) => selection.get(test)!)
  return [...groups].map(([reason, tests]) => `${reason}:\n${tests.map((test) => `  ${test}\n`).join('')}`).join('')
}
