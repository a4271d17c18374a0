/** `local` volumes whose path is a disk or a partition, and that pods want as a folder. */

import { mkdirSync } from 'node:fs'
import { open, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import type { LocalVolumeSource } from '../../../api/schema/generated/types/core-v1.ts'
import { Turns } from '../../../mesh/room/turns.ts'
import { isMounted, runWaiting } from './mount-point.ts'

const mountTimeoutMs = 120_000
const formatTimeoutMs = 30 * 60_000
/** blkid's exit code for a device without any signature, and for one that it cannot read. */
const nothingFound = 2
const turns = new Turns()

/** Where the kubelet has them. */
export const localDeviceFolder = (kubelet: string, uid: string): string =>
  join(kubelet, 'pods', uid, 'volumes/kubernetes.io~local-volume')

interface Use {
  target: string
  options: readonly string[]
  isWritten: boolean
}

/**
 * Mounts the device unless it is there; an empty one gets a file system first. Each pod has a mount of its own, and all of them
 * write, since the kernel refuses a mix: a container's own mount is what is read-only.
 */
export async function mountLocalDevice({ path, fsType }: LocalVolumeSource, use: Use): Promise<void> {
  if (fsType && !/^[a-z0-9]+$/.test(fsType)) throw new Error(`${JSON.stringify(fsType)} is no type of file system`)
  const device = await realpath(path)
  await turns.run(device, async () => {
    if (isMounted(use.target)) return
    if (await isEmpty(device)) {
      if (!use.isWritten) throw new Error(`${path} has no file system, and gets none for a pod that only reads it`)
      await runWaiting([program(`mkfs.${fsType || 'ext4'}`), ...keepNothingBack(fsType), device], formatTimeoutMs)
    }
    mkdirSync(use.target, { recursive: true, mode: 0o750 })
    const options = ['defaults', ...use.options].join()
    await runWaiting(['mount', '-t', fsType || 'auto', '-o', options, device, use.target], mountTimeoutMs)
  })
}

/** Of ext's blocks none are kept for root, as upstream. */
const keepNothingBack = (fsType?: string) => (!fsType || fsType.startsWith('ext') ? ['-m0'] : [])

/** It has no file system, partition table, RAID, LVM or LUKS. Throws where that cannot be told. */
async function isEmpty(device: string): Promise<boolean> {
  const handle = await open(device)
  await handle.read(Buffer.alloc(1024 * 1024)).finally(() => handle.close())
  const blkid = Bun.spawn([program('blkid'), '--probe', device], { stdout: 'ignore', timeout: mountTimeoutMs })
  return (await blkid.exited) === nothingFound
}

function program(name: string): string {
  const path = Bun.which(name, { PATH: `${process.env.PATH}:/usr/sbin:/sbin` })
  if (path === null) throw new Error(`this node has no program ${name}: install it`)
  return path
}
