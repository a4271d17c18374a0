import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { startProgram } from '../../../../../mesh/program/program.ts'
import { isCompiled } from '../../../../../mesh/thread/thread.ts'
import { guardHangsAfterMs } from '../../../../control/object/failover-timing.ts'
import type { GuardFiles } from './files.ts'

/** Keeps a guard of this release running. */
export class GuardLauncher {
  readonly #files: GuardFiles
  readonly #deviceRoot: string | undefined
  #child: Subprocess | undefined

  constructor(files: GuardFiles, deviceRoot: string | undefined) {
    this.#files = files
    this.#deviceRoot = deviceRoot
  }

  get isWorking(): boolean {
    const { report, guardPid } = this.#files
    return guardPid !== undefined && report !== undefined && this.#files.nowMs() - report.atMs < guardHangsAfterMs
  }

  ensure(): void {
    const { report, directory } = this.#files
    if (this.isWorking && report?.executable === statSync('/proc/self/exe').ino) return
    const isStarting = this.#child?.killed === false && this.#child.pid !== report?.pid
    if (isStarting) return
    const script = isCompiled ? [] : [join(import.meta.dir, '../../../../main.ts')]
    // The installed file may have been replaced by another release.
    const command = [`/proc/${process.pid}/exe`, ...script, directory, ...(this.#deviceRoot ? [this.#deviceRoot] : [])]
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
