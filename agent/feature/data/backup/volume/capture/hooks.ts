import { existsSync, readdirSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { PodRef, PodStreams } from '../../../../../../api/server/pod/pod-streams.ts'
import { within } from '../../../../../../mesh/clock/deadline.ts'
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

export const releaseFileOf = (directory: string, namespace: string): string =>
  join(directory, `release-${namespace}.json`)

/** Includes `release.json`, the only such file of release 0.3.0. */
export const releaseFilesIn = (directory: string): string[] =>
  (existsSync(directory) ? readdirSync(directory) : [])
    .filter((name) => /^release.*\.json$/.test(name))
    .map((name) => join(directory, name))

export const recordRelease = (file: string, release: Release): Promise<void> =>
  writeFile(file, JSON.stringify(release), { mode: 0o600 })

/** Thaws the pods and runs the post-backup commands. Returns their problems. */
export async function release(file: string, exec: Exec, { freezers, hooks }: Release): Promise<string[]> {
  thawAll(freezers)
  const problems = await Promise.all(hooks.map((hook) => runHook(exec, hook)))
  await rm(file, { force: true })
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
