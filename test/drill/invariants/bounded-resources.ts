import { stateDirectoryOf } from '../../../agent/worker/runtime/state-directory.ts'
import type { Invariant } from '../contracts.ts'

/** A server's memory, files, mounts and processes stay within limits that do not grow with the rounds. */
export const invariant: Invariant = async ({ present, ledgers, log, bound }) => {
  const pods = ledgers.length + (bound ? 4 : 2)
  const violations: string[] = []
  for (const machine of present) {
    const [{ dataDirectory }, pid] = [machine, ((await machine.status()) ?? (await machine.status()))?.pid]
    if (!pid) {
      violations.push(`${machine.name} reports no status, so its usage is unknown`)
      continue
    }
    // A sandbox's shared memory is mounted outside the data directory.
    const state = stateDirectoryOf(`${dataDirectory}/worker`)
    const measure = async (script: string): Promise<number> => Number.parseInt((await machine.shell(script)).stdout, 10)
    const usage: [string, number, number][] = [
      ['MB of memory', await measure(`awk '/^RssAnon/ { print $2 / 1024 }' /proc/${pid}/status`), 500],
      ['open files', await measure(`ls /proc/${pid}/fd | wc -l`), 200 + 10 * pods],
      [
        'files',
        await measure(`find ${dataDirectory} -xdev -name pg -prune -o -type f -printf . | wc -c`),
        500 + 50 * pods,
      ],
      ['mounts', await measure(`grep -cF -e ${dataDirectory}/ -e ${state}/ /proc/self/mounts`), 10 + 7 * pods],
      ['processes', (await machine.processes()).length, 15 + 2 * pods],
    ]
    log(`${machine.name} has ${usage.map(([what, count]) => `${count} ${what}`).join(', ')}`)
    for (const [what, count, limit] of usage)
      if (Number.isNaN(count) || count > limit)
        violations.push(`${machine.name} has ${count} ${what}, and the limit is ${limit}`)
  }
  return violations
}
