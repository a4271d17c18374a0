import { existsSync, readFileSync } from 'node:fs'
import { runProgram } from '../../../../../mesh/program/program.ts'
import { succeeds } from '../image/program.ts'

/** Why this machine cannot hold a mirror; undefined if it can. The kernel loads the module when /dev/fuse is opened. */
export async function mirrorObstacle(): Promise<string | undefined> {
  const isLoaded = readFileSync('/proc/filesystems', 'utf8').includes('\tfuse\n')
  if (!isLoaded && !(await succeeds(runProgram(['modprobe', '--dry-run', 'fuse']))))
    return 'this machine lacks the kernel module fuse'
  return !isLoaded || existsSync('/dev/fuse') ? undefined : 'this machine lacks /dev/fuse'
}

/** Without systemd, /dev/fuse exists only once the module is loaded. */
export async function loadFuse(): Promise<void> {
  if (!existsSync('/dev/fuse')) await runProgram(['modprobe', 'fuse'])
}
