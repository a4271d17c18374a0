/** Shell scripts in place of releases. As a program, it takes one server through an upgrade: `stand-in.ts DISK SOURCE`. */

import { randomBytes } from 'node:crypto'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { measureExecutable, storeCopy } from '../switch/executables.ts'
import type { Health } from '../switch/health.ts'
import { changeState, readState, type Trial } from '../switch/state.ts'
import { runTrial, type SupervisorOptions } from '../switch/supervisor.ts'

export const healthy = { ready: true, parts: [], quorum: { hasQuorum: true } } as unknown as Health

const bodies = { good: ': > "$1"; exec sleep 100', exits: 'exit 78', hangs: 'trap "" TERM; exec sleep 100' }

export const script = (kind: keyof typeof bodies): string =>
  `#!/bin/sh\n${bodies[kind]}\n#${randomBytes(100_000).toString('hex')}\n`

export function standIn(disk: string): SupervisorOptions {
  const marker = join(disk, 'healthy')
  rmSync(marker, { force: true })
  return {
    folder: join(disk, 'upgrade'),
    installed: join(disk, 'skein'),
    args: [marker],
    readHealth: async () => (existsSync(marker) ? healthy : undefined),
    signal: new AbortController().signal,
    log: { info() {}, error() {} },
    pollMs: 2,
    graceMs: 10,
  }
}

export async function requestTrial({ folder, installed }: SupervisorOptions, source: string): Promise<Trial> {
  const [candidate, before] = [await measureExecutable(source), await measureExecutable(installed)]
  await storeCopy(folder, source, candidate)
  await storeCopy(folder, installed, before)
  const timeoutMs = (await Bun.file(source).text()).includes(bodies.hangs) ? 20 : 60_000
  const rules = { timeoutMs, settleMs: 5, tolerated: [] }
  const trial = { goal: candidate.sha256, candidate, installedSha256: before.sha256, starts: 0, ...rules }
  await changeState(folder, { trial, previous: { ...before, release: trial.goal, featureLevel: 1 } })
  return trial
}

/** Continues from whatever is on the disk. */
export async function boot(disk: string, source: string): Promise<void> {
  const options = standIn(disk)
  const { trial, previous } = await readState(options.folder)
  if (trial || !previous) await runTrial(trial ?? (await requestTrial(options, source)), options)
}

if (import.meta.main) {
  console.log('started')
  await boot(process.argv[2]!, process.argv[3]!)
}
