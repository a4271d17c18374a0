/** What each test file costs. `scripts/test --record` writes costs.tsv; the queue and the tiers read it. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFile } from '../inputs/cache.ts'
import { root } from './parts.ts'

export interface Cost {
  /** Of the test's process and of the processes that it waited for. That excludes containerd and containers. */
  cpuSeconds: number
  /** Beside the other jobs of the queue. */
  wallSeconds: number
  tests: number
}

export type Costs = ReadonlyMap<string, Cost>

const costsFile = join(import.meta.dir, 'costs.tsv')
const header = '# file\tCPU seconds\twall seconds\ttests; written by scripts/test --record'
/** The cost of a file that has no record. */
const unrecorded: Cost = { cpuSeconds: 1, wallSeconds: 2, tests: 1 }

/** Several lines for one file add up. */
export function parseCosts(text: string): Map<string, Cost> {
  const costs = new Map<string, Cost>()
  for (const line of text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))) {
    const [file = '', ...fields] = line.split('\t')
    const [cpuSeconds = Number.NaN, wallSeconds = Number.NaN, tests = Number.NaN] = fields.map(Number)
    if (Number.isNaN(cpuSeconds + wallSeconds + tests))
      throw new Error(`costs.tsv: expected a file and three numbers, separated by tabs: ${line}`)
    costs.set(file, sumCosts([costs.get(file) ?? sumCosts([]), { cpuSeconds, wallSeconds, tests }]))
  }
  return costs
}

export function sumCosts(costs: readonly Cost[]): Cost {
  const sum = (key: keyof Cost): number => costs.reduce((total, cost) => total + cost[key], 0)
  return { cpuSeconds: sum('cpuSeconds'), wallSeconds: sum('wallSeconds'), tests: sum('tests') }
}

export const costOf = (files: readonly string[], costs: Costs): Cost =>
  sumCosts(files.map((file) => costs.get(file) ?? unrecorded))

export const readCosts = (): Costs => parseCosts(readFileSync(costsFile, 'utf8'))

/** Replaces the records of the measured files, and drops those of deleted files. */
export function recordCosts(measured: Costs): void {
  const lines = [...new Map([...readCosts(), ...measured])]
    .filter(([file]) => existsSync(join(root, file)))
    .map(([file, cost]) => [file, cost.cpuSeconds.toFixed(1), cost.wallSeconds.toFixed(1), cost.tests].join('\t'))
  replaceFile(costsFile, `${[header, ...lines.sort()].join('\n')}\n`)
}
