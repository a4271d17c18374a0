/** The mirror process of a server in a network namespace. It outlives the agent, and serves FUSE files below loop devices. */
import { readdirSync, readFileSync } from 'node:fs'
import { run } from './command.ts'
import type { Host } from './host.ts'

export const mirrorProcessName = 'skein-mirror'

const read = (file: string): string => {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}

export async function mirrorProcessesOn(host: Host): Promise<number[]> {
  const pids = (await run(['ip', 'netns', 'pids', host.name])).stdout.split('\n').filter(Boolean)
  return pids.filter((pid) => read(`/proc/${pid}/cmdline`).startsWith(`${mirrorProcessName}\0`)).map(Number)
}

/**
 * Detaches the loop devices of the FUSE files below these directories, each when its last user has closed it. Call it before the files are
 * unmounted, because a device then no longer shows its file's path. It never touches the files, whose process may be dead.
 */
export async function detachFuseLoops(directories: string[]): Promise<void> {
  const files = read('/proc/self/mounts')
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, path, type]) => type?.startsWith('fuse') && directories.some((top) => path!.startsWith(`${top}/`)))
    .map(([, path]) => `${path}/`)
  for (const name of readdirSync('/sys/block')) {
    const backing = `${read(`/sys/block/${name}/loop/backing_file`).trimEnd()}/`
    if (files.some((file) => backing.startsWith(file))) await run(['losetup', '--detach', `/dev/${name}`])
  }
}
