import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { startProgram } from '../../mesh/program/program.ts'
import type { VolumeUser } from './volume-users.ts'

/**
 * A separate process freezes and thaws, so that the pods also thaw if the agent is killed (the input closes) or hangs
 * (the timeout). It exits with 0 only if all pods stayed frozen until the input closed.
 */
const guardScript = `
trap '' HUP INT TERM PIPE
seconds=$1 frozen=$2 thawed=$3 status=0
shift 3
for file; do echo "$frozen" >"$file" || status=1; done
[ $status = 0 ] && timeout -s KILL "$seconds" cat || status=1
for file; do read -r state <"$file" && [ "$state" = "$thawed" ] && status=1; echo "$thawed" >"$file"; done
exit $status`

const isVersion2 = (freezer: string): boolean => freezer.endsWith('cgroup.freeze')
export const statesOf = (freezer: string): [string, string] => (isVersion2(freezer) ? ['1', '0'] : ['FROZEN', 'THAWED'])

export interface FreezeResult {
  /** All pods were frozen from the return of `freeze` until the thaw was requested. */
  hasHeld: boolean
  frozenMs: number
}

export type Thaw = () => Promise<FreezeResult>

/** By freezer file. Backups and copies take turns, because the thaw of one would end the freeze of the other. */
const running = new Map<string, Promise<FreezeResult>>()

/** Freezes pods for at most `limitMs`, with their probes paused. Resolves when they are frozen, or that has failed. */
export async function freeze(
  users: readonly Pick<VolumeUser, 'freezer' | 'pauseProbes'>[],
  limitMs: number,
): Promise<Thaw> {
  if (users.length === 0) return async () => ({ hasHeld: true, frozenMs: 0 })
  const freezers = users.map(({ freezer }) => freezer)
  while (freezers.some((freezer) => running.has(freezer))) await Promise.all(freezers.map((file) => running.get(file)))
  const startMs = performance.now()
  const guard = startProgram(
    ['/bin/sh', '-c', guardScript, 'skein-freeze', String(limitMs / 1000), ...statesOf(freezers[0]!), ...freezers],
    { stdio: ['pipe', 'ignore', 'ignore'], detached: true, isUrgent: true },
  )
  const resumers = users.map((user) => user.pauseProbes())
  let hasEnded = false
  const ended = guard.exited.then((code) => {
    hasEnded = true
    // The guard itself may have been killed.
    thawAll(freezers)
    for (const freezer of freezers) running.delete(freezer)
    for (const resume of resumers) resume()
    return { hasHeld: code === 0, frozenMs: Math.round(performance.now() - startMs) }
  })
  for (const freezer of freezers) running.set(freezer, ended)
  // cgroup v1 has no event for the end of freezing.
  while (!hasEnded && !freezers.every(isFrozen)) await Bun.sleep(5)
  return async () => {
    try {
      await guard.stdin.end()
    } catch {
      // The guard has exited, and its status says why.
    }
    return ended
  }
}

export function thawAll(freezers: readonly string[]): void {
  for (const freezer of freezers) {
    try {
      writeFileSync(freezer, statesOf(freezer)[1])
    } catch {
      // The pod and its cgroup are gone.
    }
  }
}

export function isFrozen(freezer: string): boolean {
  try {
    const state = readFileSync(isVersion2(freezer) ? join(dirname(freezer), 'cgroup.events') : freezer, 'utf8')
    return state.includes('frozen 1') || state.startsWith('FROZEN')
  } catch {
    // The cgroup is gone, which also ends the guard.
    return false
  }
}
