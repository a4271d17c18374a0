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

/** Before several servers are removed. A flush that one of them holds could block the unmounting on another. */
export async function killMirrors(hosts: Host[]): Promise<void> {
  const pids = (await Promise.all(hosts.map(mirrorProcessesOn))).flat()
  if (pids.length > 0) await run(['kill', '-KILL', ...pids.map(String)])
}

/** The loop devices of the mounted FUSE files below these directories. It never touches the files, whose process may be dead. */
function fuseLoopsBelow(directories: string[]): { name: string; file: string }[] {
  const files = read('/proc/self/mounts')
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, path, type]) => type === 'fuse' && directories.some((top) => path!.startsWith(`${top}/`)))
    .map(([, path]) => path!)
  if (files.length === 0) return []
  return readdirSync('/sys/block')
    .map((name) => ({ name, file: read(`/sys/block/${name}/loop/backing_file`).trimEnd() }))
    .filter(({ file }) => files.includes(file))
}

/** Each device goes when its last user has closed it. Call this before the files are unmounted, because a device then forgets its file's path. */
export async function detachFuseLoops(directories: string[]): Promise<void> {
  for (const { name } of fuseLoopsBelow(directories)) await run(['losetup', '--detach', `/dev/${name}`])
}

/** Undefined if the device has no request in flight. Otherwise its counts of completed requests. */
function progressOf(device: string): string | undefined {
  const fields = read(`/sys/block/${device}/stat`).trim().split(/\s+/)
  return Number(fields[8]) > 0 ? [device, fields[0], fields[4], fields[15]].join() : undefined
}

/**
 * While one btrfs waits for a flush, its kernel mounts no other btrfs. The servers of a lab share a kernel, so a cut-off primary, which holds
 * its flushes, would keep its own successor from mounting the volume. When that happens, this makes the held I/O of the cut-off server fail.
 * A primary that still completes requests is left alone, so two writers are not hidden. Returns the function that stops watching.
 */
export function releaseDeposedPrimaries(lab: string): () => void {
  const placeOf = (path: string): string[] =>
    /^\/([^/]+)\/.*\/([^/]+)\.\d+\/[^/]+$/.exec(path.slice(lab.length))?.slice(1) ?? []
  let before: (string | undefined)[] = []
  const check = async (): Promise<void> => {
    const loops = fuseLoopsBelow([lab]).map((loop) => ({ ...loop, progress: progressOf(loop.name) }))
    const stalled = loops.filter(({ progress }) => progress !== undefined && before.includes(progress))
    before = loops.map(({ progress }) => progress)
    if (stalled.length === 0) return
    const { stdout } = await run(['pgrep', '--list-full', '--runstates=D', '--full', `^mount -t btrfs .* ${lab}/`])
    const mounting = stdout
      .split('\n')
      .filter(Boolean)
      .map((line) => placeOf(line.split(' ').at(-1)!))
    const deposed = loops
      .map(({ file }) => placeOf(file))
      .filter(([server, volume]) => mounting.some((mount) => mount[0] !== server && mount[1] === volume))
      .map(([server]) => server)
    // This only aborts the FUSE connection, because the loop device keeps the file mounted.
    for (const { file } of stalled.filter(({ file }) => deposed.includes(placeOf(file)[0])))
      await run(['umount', '--force', '--no-canonicalize', '--internal-only', file])
  }
  const timer = setInterval(check, 500).unref()
  return () => clearInterval(timer)
}
