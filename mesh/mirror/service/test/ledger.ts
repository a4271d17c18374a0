import { expect } from 'bun:test'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { until } from '../../../../test/lab/until.ts'

const script = `
  const fs = require('node:fs')
  const fd = fs.openSync(process.argv[1], 'a')
  for (let line = 0; ; line++) {
    fs.writeSync(fd, line + '\\n')
    fs.fsyncSync(fd)
    fs.writeSync(1, '.')
    Bun.sleepSync(2)
  }`

/** Appends numbered lines and syncs each, until it is stopped or gets an error. It is a process, because a held sync blocks a thread. */
export class Ledger {
  confirmed = 0
  /** Resolves with what it has printed about an error. */
  readonly ended: Promise<string>
  readonly #process: Subprocess<'ignore', 'pipe', 'pipe'>

  constructor(directory: string) {
    this.#process = Bun.spawn([process.execPath, '-e', script, join(directory, 'ledger')], { stderr: 'pipe' })
    this.ended = this.#count()
  }

  async untilMore(): Promise<void> {
    const wanted = this.confirmed + 10
    await until('more lines are confirmed', () => this.confirmed >= wanted)
  }

  stop(): Promise<string> {
    this.#process.kill()
    return this.ended
  }

  async expectIn(directory: string): Promise<void> {
    const lines = (await readFile(join(directory, 'ledger'), 'utf8')).split('\n').slice(0, this.confirmed)
    expect(lines).toEqual(Array.from({ length: this.confirmed }, (_, index) => `${index}`))
  }

  async #count(): Promise<string> {
    for await (const dots of this.#process.stdout) this.confirmed += dots.length
    await this.#process.exited
    return this.#process.stderr.text()
  }
}
