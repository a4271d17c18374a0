import { existsSync, readdirSync, realpathSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { detachDevice } from '../../../../../../mesh/mirror/service/device.ts'
import { tryProgram } from '../../../../../../mesh/program/program.ts'
import type { Hooks } from '../../../../../framework/feature.ts'
import { signal } from '../../../../../payload/processes.ts'
import { mountsBelow } from '../../../../../worker/host/mount.ts'
import { deviceFileIn } from '../../image/image-file.ts'
import { releaseImages } from '../../image/loop.ts'
import { removeDevices } from '../from-drbd/device.ts'
import { mirrorProcessesOf, processDirectoryOf } from './process.ts'

/** An unmount would wait for ever if the standby has gone, because no agent lets the primary continue alone. */
const flushMs = 10_000

/** The images stay. */
export const uninstallAfterPods: Hooks['uninstallAfterPods'] = async (directory, payload) => {
  await removeDevices(directory.worker, directory.volumeImages, payload)
  const images = existsSync(directory.volumeImages) ? [realpathSync(directory.volumeImages)] : []
  const folders = images.flatMap((parent) => readdirSync(parent).map((name) => join(parent, name)))
  const mounts = mountsBelow(images)
  const mirrored = folders.filter((folder) => mounts.includes(deviceFileIn(folder)))
  await Promise.all(mirrored.map((folder) => tryProgram(['sync', '-f', join(folder, 'mount')], { timeoutMs: flushMs })))
  const processDirectory = processDirectoryOf(directory)
  signal(mirrorProcessesOf(processDirectory), 'SIGKILL')
  for (const folder of mirrored) await detachDevice(deviceFileIn(folder))
  await releaseImages(directory.volumeImages)
  if (!existsSync(processDirectory)) return
  for (const name of readdirSync(processDirectory)) rmSync(join(processDirectory, name), { force: true })
  rmdirSync(processDirectory)
}
