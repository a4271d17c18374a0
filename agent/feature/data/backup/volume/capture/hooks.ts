import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { PodRef, PodStreams } from '../../../../../../api/server/pod/pod-streams.ts'
import { within } from '../../../../../../mesh/clock/deadline.ts'
import { KeyedMutex } from '../../../../../../mesh/concurrency/keyed-mutex.ts'
import { writeAtomically } from '../../../../../../mesh/file/atomic-file.ts'
import { thawAll } from '../../../../../worker/pod-freeze.ts'
import type { Hook } from '../model/pod-policy.ts'

export type PodHook = Hook & { pod: PodRef }
export type Exec = PodStreams['exec']

/** Returns the problem, if any. The command's output is discarded, because it may contain secrets. */
export async function runHook(exec: Exec, hook: PodHook): Promise<string | undefined> {
  const { pod, container, command, timeoutMs } = hook
  try {
    const session = await exec(pod, { container, command, stdin: false, stdout: true, stderr: true, tty: false })
    const drained = [session.stdout, session.stderr].map((stream) => stream?.pipeTo(new WritableStream()))
    const [{ exitCode }] = await within(timeoutMs, Promise.all([session.exit, ...drained]), () => {
      session.close()
      return new Error(`it did not finish within ${timeoutMs / 1000} s`)
    })
    if (exitCode !== 0) throw new Error(`exit status ${exitCode}`)
  } catch (error) {
    if (!hook.continuesOnError)
      return `the ${hook.phase}-backup command of pod ${pod.name} failed: ${(error as Error).message}`
  }
  return undefined
}

/** What returns the pods to normal after a backup. It is kept in a file, for the next start of an agent that is killed. */
export interface Release {
  freezers: string[]
  hooks: PodHook[]
}

export const releaseFileIn = (directory: string): string => join(directory, 'release.json')

/** The file of each running backup's Release. */
const pending = new Map<Release, string>()
const writers = new KeyedMutex()

/** Concurrent backups are stored as one Release. */
function save(file: string): Promise<void> {
  return writers.run(file, () => {
    const all = [...pending.keys()].filter((one) => pending.get(one) === file)
    if (all.length === 0) return rm(file, { force: true })
    const joined: Release = { freezers: all.flatMap((one) => one.freezers), hooks: all.flatMap((one) => one.hooks) }
    return writeAtomically(file, JSON.stringify(joined), { sync: 'none' })
  })
}

/** Pass the same object to `release` later. */
export async function recordRelease(file: string, recorded: Release): Promise<void> {
  pending.set(recorded, file)
  await save(file).catch((error) => {
    pending.delete(recorded)
    throw error
  })
}

/** Thaws the pods and runs the post-backup commands. Returns their problems. */
export async function release(file: string, exec: Exec, recorded: Release): Promise<string[]> {
  thawAll(recorded.freezers)
  const problems = await Promise.all(recorded.hooks.map((hook) => runHook(exec, hook)))
  pending.delete(recorded)
  await save(file)
  return problems.filter((problem) => problem !== undefined)
}

/** Finishes what a killed agent has recorded. */
export async function releaseRecorded(file: string, exec: Exec): Promise<string[]> {
  // A file is incomplete only before anything was done to the pods, or after a power cut, which has ended them.
  const recorded = await readFile(file, 'utf8')
    .then(JSON.parse)
    .catch(() => ({ freezers: [], hooks: [] }))
  return release(file, exec, recorded)
}
