import { readFileSync, readlinkSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { startProgram } from '../../../../../mesh/program/program.ts'
import { isCompiled } from '../../../../../mesh/thread/thread.ts'
import { guardHangsAfterMs } from '../../../../control/object/failover-timing.ts'
import { type GuardFiles, uptimeMs } from './files.ts'

/** Keeps a guard of this release running. */
export class GuardLauncher {
  readonly #files: GuardFiles
  readonly #watchdog: string | undefined
  #child: Subprocess | undefined

  constructor(files: GuardFiles, watchdog: string | undefined) {
    this.#files = files
    this.#watchdog = watchdog
  }

  get isWorking(): boolean {
    const { report, guardPid } = this.#files
    return guardPid !== undefined && report !== undefined && uptimeMs() - report.atMs < guardHangsAfterMs
  }

  ensure(): void {
    const { report, directory } = this.#files
    if (this.isWorking && report?.executable === statSync('/proc/self/exe').ino) return
    const isStarting = this.#child?.killed === false && this.#child.pid !== report?.pid
    if (isStarting) return
    const script = isCompiled ? [] : [join(import.meta.dir, '../../../../main.ts')]
    // The installed file may have been replaced by another release.
    const command = [`/proc/${process.pid}/exe`, ...script, directory, ...(this.#watchdog ? [this.#watchdog] : [])]
    this.#child = startProgram(command, {
      argv0: 'skein-guard',
      cwd: '/',
      stdio: ['ignore', 'ignore', 'ignore'],
      detached: true,
      isUrgent: true,
    })
    this.#child.unref()
  }
}

/** Only a node that has the machine to itself may reset it. That excludes all nodes of the test lab. */
export function hostWatchdog(cgroupRoot: string): string | undefined {
  if (cgroupRoot || !isCompiled) return undefined
  try {
    const hasHostNetwork = readlinkSync('/proc/self/ns/net') === readlinkSync('/proc/1/ns/net')
    const canDisarm = readFileSync('/sys/class/watchdog/watchdog0/nowayout', 'latin1').trim() === '0'
    return hasHostNetwork && canDisarm ? '/dev/watchdog' : undefined
  } catch {
    // There is no device, or the kernel does not say whether it can be disarmed.
    return undefined
  }
}
