/** The kernel's global settings that a node raises. It writes no file in /etc, so each start sets them again. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeAtomicallySync } from '../../../mesh/file/atomic-file.ts'
import { chosenSysctls, readOptional } from '../../network/pod-network/sysctl-files.ts'

export interface KernelSetting {
  /** The row of `skein check`. */
  item: 'inotify' | 'neighbour table' | 'process IDs' | 'overcommit' | 'kernel panic'
  name: string
  value: number
  /** The lowest value that needs no change, if it is not `value`. */
  least?: number
}

export const kernelSettings: readonly KernelSetting[] = [
  // containerd takes an instance for each container and sandbox, and all of root's processes share the limit.
  { item: 'inotify', name: 'fs.inotify.max_user_instances', value: 8192 },
  { item: 'inotify', name: 'fs.inotify.max_user_watches', value: 65_536 },
  // The host and all its pods share one table for each family.
  { item: 'neighbour table', name: 'net.ipv4.neigh.default.gc_thresh2', value: 4096 },
  { item: 'neighbour table', name: 'net.ipv4.neigh.default.gc_thresh3', value: 8192 },
  { item: 'neighbour table', name: 'net.ipv6.neigh.default.gc_thresh2', value: 4096 },
  { item: 'neighbour table', name: 'net.ipv6.neigh.default.gc_thresh3', value: 8192 },
  { item: 'process IDs', name: 'kernel.pid_max', value: 4_194_304, least: 131_072 },
  // The kubelet sets these three too.
  { item: 'overcommit', name: 'vm.overcommit_memory', value: 1 },
  { item: 'kernel panic', name: 'kernel.panic', value: 10, least: 1 },
  { item: 'kernel panic', name: 'kernel.panic_on_oops', value: 1 },
]

export interface FoundSetting extends KernelSetting {
  current: number
  isEnough: boolean
  /** The file or command line in which an administrator has chosen a value. */
  chosenIn: string | undefined
}

/** The earlier values of the settings that a node has changed. Like those changes, the file ends with the boot. */
const recordFile = 'run/skein-kernel-settings.json'

export const sysctlPath = (name: string, root = '/'): string => join(root, 'proc/sys', name.replaceAll('.', '/'))

/** Leaves out settings that this kernel or namespace lacks. `root` is for tests, here and below. */
export function readKernelSettings(root = '/'): FoundSetting[] {
  const choices = chosenSysctls(root)
  return kernelSettings.flatMap((setting) => {
    const text = readOptional(sysctlPath(setting.name, root))
    if (text === undefined) return []
    const current = Number(text)
    // A negative kernel.panic reboots at once.
    const isEnough = Math.abs(current) >= (setting.least ?? setting.value)
    return { ...setting, current, isEnough, chosenIn: choices.get(setting.name)?.source }
  })
}

/** Undefined if no node has set them since the boot. */
export function readEarlierValues(root = '/'): Record<string, number> | undefined {
  const text = readOptional(join(root, recordFile))
  return text === undefined ? undefined : JSON.parse(text)
}

/** Returns a message for each setting that the kernel refused. */
export function raiseKernelSettings(root = '/'): string[] {
  const low = readKernelSettings(root).filter(({ isEnough, chosenIn }) => !isEnough && chosenIn === undefined)
  const earlier = { ...readEarlierValues(root), ...Object.fromEntries(low.map(({ name, current }) => [name, current])) }
  writeAtomicallySync(join(root, recordFile), JSON.stringify(earlier), { sync: 'none' })
  return low.flatMap(({ name, value }) => {
    try {
      writeFileSync(sysctlPath(name, root), `${value}`)
      return []
    } catch (error) {
      return `${name} cannot be set to ${value}: ${(error as Error).message}`
    }
  })
}

/** A value that somebody has changed or chosen since then stays. */
export function restoreKernelSettings(root = '/'): void {
  const earlier = readEarlierValues(root) ?? {}
  for (const { name, value, current, chosenIn } of readKernelSettings(root)) {
    if (name in earlier && current === value && chosenIn === undefined)
      writeFileSync(sysctlPath(name, root), `${earlier[name]}`)
  }
  rmSync(join(root, recordFile), { force: true })
}
