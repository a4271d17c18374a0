import { readdirSync, readFileSync } from 'node:fs'
import { stateDirectoryOf } from '../../../agent/worker/runtime/state-directory.ts'
import { run } from '../../lab/command.ts'
import { processUse } from '../../lab/process-use.ts'
import type { Invariant } from '../contracts.ts'

/** A server's memory, files, mounts and processes stay within limits that do not grow with the rounds. */
export const invariant: Invariant = async ({ present, ledgers, log, bound }) => {
  const pods = ledgers.length + (bound ? 3 : 2)
  const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n')
  const violations: string[] = []
  for (const machine of present) {
    const [{ dataDirectory }, pid] = [machine.server, ((await machine.status()) ?? (await machine.status()))?.pid]
    if (!pid) {
      violations.push(`${machine.name} reports no status, so its usage is unknown`)
      continue
    }
    // A sandbox's shared memory is mounted outside the data directory.
    const folders = [dataDirectory, stateDirectoryOf(`${dataDirectory}/worker`)]
    const files = await run([
      'find',
      dataDirectory,
      '-xdev',
      '-name',
      'pg',
      '-prune',
      '-o',
      '-type',
      'f',
      '-printf',
      '.',
    ])
    const usage: [string, number, number][] = [
      ['MB of memory', Math.round(processUse(pid).ownMb), 500],
      ['open files', readdirSync(`/proc/${pid}/fd`).length, 200 + 10 * pods],
      ['files', files.stdout.length, 500 + 50 * pods],
      ['mounts', mounts.filter((line) => folders.some((folder) => line.includes(`${folder}/`))).length, 10 + 7 * pods],
      ['processes', (await machine.processes()).length, 15 + 2 * pods],
    ]
    log(`${machine.name} has ${usage.map(([what, count]) => `${count} ${what}`).join(', ')}`)
    for (const [what, count, limit] of usage)
      if (count > limit) violations.push(`${machine.name} has ${count} ${what}, more than ${limit}`)
  }
  return violations
}
