/** The committed record of the gate and the rotation: each step's last pass, and any later failure or skip. */

import { existsSync, readFileSync } from 'node:fs'
import { replaceFile } from '../../inputs/cache.ts'

export interface Result {
  step: string
  verdict: 'passed' | 'failed' | 'skipped'
  /** When the run ended, in ISO 8601 and UTC. */
  date: string
  /** Zero unless the step passed. */
  seconds: number
  /** See `Inputs.keyOf`. */
  key: string
  /** A failure that the test has tolerated. */
  exception?: string
}

const header = '# step\tverdict\tdate\tseconds\tkey\texception; written by scripts/test --release and --rotation'
const linePattern = /^(\S+)\t(passed|failed|skipped)\t(\d{4}-[\d-]{5}T[\d:.]+Z)\t(\d+)\t(\w+)(?:\t(.+))?$/

/** The order of the lines does not matter, so the files of two machines are merged by concatenation. */
export class Results {
  readonly #file: string
  #results: Result[] = []

  constructor(file: string) {
    this.#file = file
    this.#read()
  }

  /** A pass clears earlier failures and skips. */
  last(step: string, verdict: Result['verdict']): Result | undefined {
    const found = this.#results.findLast((each) => each.step === step && [verdict, 'passed'].includes(each.verdict))
    return found?.verdict === verdict ? found : undefined
  }

  validPass(step: string, key: string): Result | undefined {
    const pass = this.last(step, 'passed')
    return pass?.key === key && !this.last(step, 'failed') ? pass : undefined
  }

  /** Whether the step has passed after this time, whatever has changed since, and has not failed again. */
  hasPassedSince(step: string, date: string): boolean {
    const pass = this.last(step, 'passed')
    return pass !== undefined && Date.parse(pass.date) > Date.parse(date) && !this.last(step, 'failed')
  }

  record(result: Result): void {
    // Another run, or Git, may have changed the file.
    this.#read()
    this.#results.push(result)
    const lines = this.#results
      .filter((each) => this.last(each.step, each.verdict) === each)
      .map(({ step, verdict, date, seconds, key, exception }) =>
        [step, verdict, date, seconds, key, exception].join('\t').trimEnd(),
      )
    replaceFile(this.#file, `${[header, ...lines.sort()].join('\n')}\n`)
  }

  #read(): void {
    const lines = existsSync(this.#file) ? readFileSync(this.#file, 'utf8').split('\n') : []
    this.#results = lines
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map((line) => {
        const [, step, verdict, date, seconds, key, exception] = linePattern.exec(line) ?? []
        if (!step) throw new Error(`${this.#file} has a line that is not a result; remove it: ${line}`)
        return { step, verdict, date, seconds: Number(seconds), key, exception } as Result
      })
      .sort((a, b) => a.date.localeCompare(b.date))
  }
}
