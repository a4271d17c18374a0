import { existsSync, mkdirSync, mkdtempSync, readFileSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { mount, unmount } from '../host/mount.ts'
import { readCgroupControllerInfo } from './cgroup-controllers.ts'

/** The container features that this machine supports, found by probing. */
export interface HostCapabilities {
  cgroupVersion: 1 | 2
  /** The memory controller is there: Raspberry Pi OS boots without it. */
  limitsMemory: boolean
  /** The kernel can bound what a cgroup swaps. */
  limitsSwap: boolean
  /** Who makes cgroups: systemd where it runs the machine, else the file system itself. */
  cgroupDriver: 'systemd' | 'cgroupfs'
  snapshotter: 'overlayfs' | 'native'
  /** CAP_SYS_RESOURCE: without it no process may be made less likely to be killed when memory runs out. */
  mayLowerOomScore: boolean
}

const capSysResource = 24n

export function readHostCapabilities(directory: string): HostCapabilities {
  const mounts = readFileSync('/proc/self/mounts', 'utf8')
  const capabilities = /^CapEff:\s*([0-9a-f]+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0'
  const version = cgroupVersion(mounts)
  return {
    cgroupVersion: version,
    limitsMemory: readCgroupControllerInfo().available.includes('memory'),
    limitsSwap: existsSync(swapFile(version)),
    cgroupDriver: cgroupDriver(),
    snapshotter: canMountOverlay(directory) ? 'overlayfs' : 'native',
    mayLowerOomScore: ((BigInt(`0x${capabilities}`) >> capSysResource) & 1n) === 1n,
  }
}

/** Version 2 when the root of the hierarchy is the unified one; a hybrid machine counts as version 1. */
export function cgroupVersion(mounts: string): 1 | 2 {
  return /^\S+ \/sys\/fs\/cgroup cgroup2 /m.test(mounts) ? 2 : 1
}

/** The root of the second version's hierarchy has none. Upstream: checkSwapControllerAvailability. */
function swapFile(version: 1 | 2): string {
  if (version === 1) return '/sys/fs/cgroup/memory/memory.memsw.limit_in_bytes'
  const own = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '/'
  return join('/sys/fs/cgroup', own, 'memory.swap.max')
}

export function cgroupDriver(): HostCapabilities['cgroupDriver'] {
  const systemd = existsSync('/run/systemd/system') && existsSync('/run/dbus/system_bus_socket')
  return systemd ? 'systemd' : 'cgroupfs'
}

/** The kernel may lack overlayfs, or refuse it above the directory's own file system: only a mount tells. */
function canMountOverlay(directory: string): boolean {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  let scratch: string | undefined
  try {
    scratch = mkdtempSync(join(directory, '.overlay-'))
    for (const name of ['lower', 'upper', 'work', 'merged']) mkdirSync(join(scratch, name))
    mountOverlay(scratch)
    unmount(join(scratch, 'merged'))
    return true
  } catch {
    // The test also fails on a full disk. With another snapshotter, the runtime would lose all its unpacked images.
    const wasUsed = existsSync(join(directory, 'containerd/io.containerd.snapshotter.v1.overlayfs/metadata.db'))
    const { bavail, bsize, files, ffree } = statfsSync(directory)
    return wasUsed && (bavail * bsize < 2 ** 20 || (files > 0 && ffree < 16))
  } finally {
    if (scratch !== undefined) new OwnDirectory(directory).removeSync(scratch)
  }
}

function mountOverlay(scratch: string): void {
  const layers = `lowerdir=${scratch}/lower,upperdir=${scratch}/upper,workdir=${scratch}/work`
  const target = join(scratch, 'merged')
  try {
    // Else its unmounting syncs the whole file system below: 70 ms and more, in which this process stands still.
    mount('overlay', target, 'overlay', 0, `${layers},volatile`)
  } catch {
    // Kernels before 5.10 do not know the option.
    mount('overlay', target, 'overlay', 0, layers)
  }
}
