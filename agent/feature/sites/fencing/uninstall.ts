import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { GuardFiles } from './guard/files.ts'
import { killPod, thawPod } from './guard/freezer.ts'

/** The guard stays while the pods terminate. Frozen pods may have been replaced, so they get no grace period. */
export async function uninstallBeforePods(directory: Pick<DataDirectory, 'worker'>): Promise<void> {
  const files = GuardFiles.of(directory)
  const { order } = files
  if (order) files.writeOrder({ ...order, isFinal: true })
  for (const freezer of files.report?.frozen ?? []) {
    killPod(freezer)
    thawPod(freezer)
  }
}

/** The guard must exit by itself, to disarm the watchdog. */
export async function uninstallAfterPods(directory: Pick<DataDirectory, 'worker'>): Promise<void> {
  const files = GuardFiles.of(directory)
  if (!existsSync(files.directory)) return
  files.writeOrder({ pods: [], confirmedMs: 0 })
  for (let tries = 0; tries < 100 && files.guardPid !== undefined; tries++) await Bun.sleep(100)
  for (const name of readdirSync(files.directory)) rmSync(join(files.directory, name), { force: true })
  rmdirSync(files.directory)
}
