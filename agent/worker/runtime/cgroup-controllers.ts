import { existsSync, readFileSync } from 'node:fs'
import type { Warning } from '../../framework/warning.ts'
import type { LinuxResources } from './cri-types.ts'
import { cgroupControllerMissing } from './warnings.ts'

/** The cgroup controllers that pods need, and what it costs to lack each. */
const costs = {
  cpu: 'no container starts',
  memory: 'memory limits are not enforced, so one pod can use up all memory, and `kubectl top` shows no pods',
  pids: 'the processes of pods are not counted or limited',
}

export type Controller = keyof typeof costs

/** What was read from a machine. */
export interface CgroupControllerInfo {
  /** The controllers that can be used here. */
  available: string[]
  /** /proc/cmdline. */
  kernelCommandLine: string
  /** The file from which a Raspberry Pi's firmware takes the kernel's command line; undefined on other machines. */
  raspberryPiFile?: string
}

export interface MissingController {
  name: Controller
  cost: string
  remedy: string
}

export function readCgroupControllerInfo(): CgroupControllerInfo {
  const unified = '/sys/fs/cgroup/cgroup.controllers'
  // With version 1, each mount names its controllers among its options.
  const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n')
  const ofVersion1 = mounts
    .map((line) => line.split(' '))
    .flatMap(([, , type, options]) => (type === 'cgroup' ? options!.split(',') : []))
  return {
    available: existsSync(unified) ? readFileSync(unified, 'utf8').trim().split(' ') : ofVersion1,
    kernelCommandLine: existsSync('/proc/cmdline') ? readFileSync('/proc/cmdline', 'utf8') : '',
    // Since Debian 12, /boot/cmdline.txt only says that the file has moved.
    raspberryPiFile: ['/boot/firmware/cmdline.txt', '/boot/cmdline.txt'].find((file) => existsSync(file)),
  }
}

/** Pure. */
export function missingControllers(facts: CgroupControllerInfo): MissingController[] {
  const missing = (Object.keys(costs) as Controller[]).filter((name) => !facts.available.includes(name))
  return missing.map((name) => ({ name, cost: costs[name], remedy: remedyFor(name, facts) }))
}

function remedyFor(name: Controller, { kernelCommandLine, raspberryPiFile }: CgroupControllerInfo): string {
  const words = kernelCommandLine.trim().split(/\s+/)
  // The firmware itself puts cgroup_disable=memory before what the file says, so there is nothing to remove from it.
  if (raspberryPiFile !== undefined) {
    // Its kernels from 6.12 on have the memory controller only in cgroup version 2.
    const version1 = words.find((word) => /^systemd\.unified_cgroup_hierarchy=(0|false|no|off)$/.test(word))
    if (version1 !== undefined && words.includes(`cgroup_enable=${name}`))
      return `remove ${version1} from ${raspberryPiFile}, then reboot`
    return words.includes(`cgroup_enable=${name}`)
      ? `this kernel ignores cgroup_enable=${name}: upgrade it with \`apt full-upgrade\`, then reboot`
      : `add cgroup_enable=${name} to the end of the single line in ${raspberryPiFile}, then reboot`
  }
  const disabling = words.find((word) => word.startsWith('cgroup_disable=') && word.split(/[=,]/).includes(name))
  if (disabling !== undefined) {
    const grub = 'with GRUB: edit /etc/default/grub and run `update-grub`'
    return `remove ${disabling} from the kernel's command line (${grub}), then reboot`
  }
  return `boot a kernel that has the ${name} controller; in a container, have its host delegate that controller`
}

/** For `skein status`. Controllers change only with a reboot. */
export const controllerWarnings = (facts: CgroupControllerInfo): Warning[] =>
  missingControllers(facts).map(cgroupControllerMissing)

/** For a kernel without the memory controller, where runc starts no container that has any memory setting. */
export function withoutMemorySettings(resources: LinuxResources): LinuxResources {
  const unified = Object.entries(resources.unified ?? {}).filter(([file]) => !file.startsWith('memory.'))
  return { ...resources, memoryLimitInBytes: 0n, memorySwapLimitInBytes: 0n, unified: Object.fromEntries(unified) }
}
