import { existsSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { listDirectory } from '../../../../worker/host/list-directory.ts'
import { statesOf, thawAll } from '../../../../worker/pod-freeze.ts'
import { killWithoutWaiting } from '../../../../worker/runtime/cgroup-signals.ts'

/** Each function takes the file that freezes a pod's cgroup. */
export interface Freezer {
  hasFreezer(freezer: string): boolean
  freezePod(freezer: string): void
  thawPod(freezer: string): void
  killPod(freezer: string): void
}

export const hasFreezer = (freezer: string): boolean => existsSync(freezer)

/**
 * Snapshots thaw the pod's cgroup, and runc thaws a container's. Processes stay frozen while either is frozen.
 * The pod's cgroup is last, so that a pod that is seen frozen has both, even if the guard then hangs.
 */
function levelsOf(freezer: string): string[] {
  const pod = dirname(freezer)
  return [...listDirectory(pod).map((name) => join(pod, name, basename(freezer))), freezer]
}

/** A pod that cannot be frozen is killed. */
export function freezePod(freezer: string): void {
  for (const file of levelsOf(freezer)) {
    try {
      writeFileSync(file, statesOf(file)[0])
    } catch (error) {
      const isNoCgroup = ['ENOENT', 'ENODEV', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')
      if (!isNoCgroup) killPod(freezer)
    }
  }
}

export const thawPod = (freezer: string): void => thawAll(levelsOf(freezer))

/** With cgroup v1 a frozen process exits only at the thaw, but it runs none of its own code again. */
export const killPod = (freezer: string): void => killWithoutWaiting(dirname(freezer))
