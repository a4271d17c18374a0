/** Finds the files that processes on this machine could write to. Containers see other paths, so inodes are compared. */
import { type BigIntStats, lstatSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'

export const inodeOf = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`

/** Processes exit and close files during the scan. */
function ifPresent<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

const linesOf = (path: string): string[] => ifPresent(() => readFileSync(path, 'utf8').trimEnd().split('\n')) ?? []

/** Device, root and mount point, which are the same in a copied mount namespace. */
const mountKey = (line: string): string => line.split(' ').slice(2, 5).join(' ')

function* writablePaths(pid: string, ownMounts: ReadonlySet<string>): Generator<string> {
  for (const descriptor of ifPresent(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
    const link = `/proc/${pid}/fd/${descriptor}`
    // The link's mode shows how the file was opened.
    if (ifPresent(() => lstatSync(link).mode & 0o200 && readlinkSync(link).startsWith('/'))) yield link
  }
  for (const line of linesOf(`/proc/${pid}/maps`)) {
    const [range, permissions] = line.split(' ', 2)
    if (permissions === 'rw-s') yield `/proc/${pid}/map_files/${range}`
  }
  // An idle application may have no file open, but its container has the volume mounted.
  for (const line of linesOf(`/proc/${pid}/mountinfo`)) {
    const [, , , , point = '', options = ''] = line.split(' ')
    // A network file system without its server would block the scan.
    if (!options.startsWith('rw') || ownMounts.has(mountKey(line)) || / - (?:nfs|cifs|ceph|fuse|autofs)/.test(line))
      continue
    yield `/proc/${pid}/root${point.replaceAll('\\040', ' ')}`
  }
}

/** By inode, a process that has it open for writing, mapped, or mounted in a container. */
export function findWriters(): Map<string, string> {
  const ownMounts = new Set(linesOf('/proc/self/mountinfo').map(mountKey))
  const writers = new Map<string, string>()
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    const writer = `${linesOf(`/proc/${pid}/comm`)[0]} (process ${pid})`
    for (const path of writablePaths(pid, ownMounts)) {
      const stats = ifPresent(() => statSync(path, { bigint: true }))
      if (stats) writers.set(inodeOf(stats), writer)
    }
  }
  return writers
}
