/** Where a node's cgroups are on this machine: with cgroup v1 or v2, and with or without systemd. */

import { existsSync, readdirSync, realpathSync, rmdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { systemdPath } from '../../agent/worker/runtime/cgroup.ts'
import { cgroupDriver } from '../../agent/worker/runtime/host-capabilities.ts'

const top = '/sys/fs/cgroup'
export const isCgroupV2: boolean = existsSync(join(top, 'cgroup.controllers'))
export const memoryLimitFile: string = isCgroupV2 ? 'memory.max' : 'memory.limit_in_bytes'

/** `path` is written as for `--cgroup-root`, such as `/lab/kubepods`. Under systemd, each level is a slice. */
export function cgroupPath(path: string): string {
  return cgroupDriver() === 'systemd' ? `/${systemdPath(path.split('/').filter(Boolean))}` : path
}

/** The directory with a controller's files. Without a path, it is where a container sees its own cgroup. */
export function cgroupDirectory(controller: string, path = ''): string {
  return join(top, isCgroupV2 ? '' : controller, cgroupPath(path))
}

/** With cgroup v1, systemd links `cpu` to `cpu,cpuacct`, and leaves empty folders for what it could not mount. */
export function cgroupHierarchies(): string[] {
  if (isCgroupV2) return [top]
  const paths = new Set(readdirSync(top).map((name) => realpathSync(join(top, name))))
  return [...paths].filter((path) => existsSync(join(path, 'cgroup.procs')))
}

/** A directory and those below it, deepest first; none if it is absent. */
export function cgroupTree(directory: string): string[] {
  try {
    const children = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isDirectory())
    return [...children.flatMap(({ name }) => cgroupTree(join(directory, name))), directory]
  } catch {
    return []
  }
}

/** The trees of a cgroup in all hierarchies. An external runtime may use plain names under systemd too. */
export function cgroupDirectories(path: string): string[] {
  const names = [...new Set([path, cgroupPath(path)])]
  return cgroupHierarchies().flatMap((hierarchy) => names.flatMap((name) => cgroupTree(join(hierarchy, name))))
}

export function podCgroups(cgroupRoot: string): string[] {
  return cgroupDirectories(cgroupRoot).filter((path) => /\bpod[\da-f]/.test(basename(path)))
}

/** Throws if a process is still in them. */
export function removeCgroups(cgroupRoot: string): void {
  if (cgroupDriver() === 'systemd') Bun.spawnSync(['systemctl', 'stop', basename(cgroupPath(cgroupRoot))])
  for (const directory of cgroupDirectories(cgroupRoot)) rmdirSync(directory)
}
