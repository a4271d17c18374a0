/** Mounts snapshots read-only, each in a folder of `views` in the image's directory. */
import { mkdir, readdir, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { attachDevice, detachDevice } from '../../../../../../mesh/mirror/service/device.ts'
import { runDiskProgram } from '../../../../../../mesh/program/program.ts'
import { OwnDirectory } from '../../../../../../mesh/removal/own-directory.ts'
import { unmountBelow } from '../../../../../worker/host/mount.ts'
import type { SnapshotFolder } from '../image.ts'
import { checkedName } from '../image-file.ts'
import { succeeds } from '../program.ts'
import type { Blocks } from './blocks.ts'

export async function openView(blocks: Blocks, directory: string, name: string): Promise<SnapshotFolder> {
  const view = join(directory, 'views', crypto.randomUUID())
  const [device, top, path] = [
    join(view, 'device'),
    join(view, 'mounts/top'),
    join(view, 'mounts/data', checkedName(name)),
  ]
  const close = (): Promise<void> => closeView(blocks, view)
  try {
    for (const folder of [top, path]) await mkdir(folder, { recursive: true, mode: 0o700 })
    await blocks.request('showSnapshot', { name, device })
    const loop = await attachDevice(device, 'read-only')
    // A snapshot is taken of a frozen filesystem, so it has no journal to replay.
    await runDiskProgram(['mount', '-t', 'ext4', '-o', 'ro,nosuid,nodev', loop, top])
    // The kernel then detaches it with the last unmount, whoever does that.
    await detachDevice(device)
    await runDiskProgram(['mount', '--bind', join(top, 'data'), path])
  } catch (error) {
    await close()
    throw error
  }
  return { path, [Symbol.asyncDispose]: close }
}

/** Also those that a killed agent has left. Their readers get errors. */
export async function closeViews(blocks: Blocks, directory: string): Promise<void> {
  const views = join(directory, 'views')
  for (const name of await readdir(views).catch(() => [])) await closeView(blocks, join(views, name))
}

async function closeView(blocks: Blocks, view: string): Promise<void> {
  const resolved = await realpath(view).catch(() => undefined)
  if (!resolved) return
  const device = join(view, 'device')
  unmountBelow([join(resolved, 'mounts')])
  await detachDevice(device)
  // A closed volume shows no snapshots.
  await succeeds(blocks.request('hideSnapshot', { device }))
  unmountBelow([resolved])
  await new OwnDirectory(join(view, '..')).remove(view)
}
