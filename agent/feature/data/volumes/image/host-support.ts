import { existsSync, readFileSync } from 'node:fs'
import { findProgram, runProgram } from '../../../../../mesh/program/program.ts'
import { succeeds } from './program.ts'

/** What this machine lacks for images with this filesystem, as text; undefined if nothing. Loads no module. */
export async function imageObstacle(filesystem: 'ext4' | 'btrfs'): Promise<string | undefined> {
  const present = {
    [filesystem]: readFileSync('/proc/filesystems', 'utf8').includes(`\t${filesystem}\n`),
    loop: existsSync('/sys/module/loop'),
  }
  const missing: string[] = []
  for (const [name, isPresent] of Object.entries(present)) {
    if (!isPresent && !(await succeeds(runProgram(['modprobe', '--dry-run', name]))))
      missing.push(`the kernel module ${name}`)
  }
  if (!existsSync('/dev/loop-control')) missing.push('/dev/loop-control')
  for (const name of ['losetup', 'mount', ...(filesystem === 'btrfs' ? ['fallocate'] : [])])
    if (!findProgram(name)) missing.push(`the program ${name} (util-linux)`)
  return missing.length > 0 ? `this machine lacks ${missing.join(', ')}` : undefined
}
