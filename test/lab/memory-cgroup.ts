import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isCgroupV2, memoryLimitFile } from './cgroups.ts'

/** A cgroup with a memory limit. A test process can have one at a time. */
export class MemoryCgroup {
  readonly #path = join('/sys/fs/cgroup', isCgroupV2 ? '' : 'memory', `skein-capped-${process.pid}`)
  /** A process enters when its pid is written here. */
  readonly processesFile = join(this.#path, 'cgroup.procs')

  constructor(limitBytes: number) {
    mkdirSync(this.#path)
    writeFileSync(join(this.#path, memoryLimitFile), `${limitBytes}`)
  }

  /** How many processes the kernel has killed at the limit. */
  get kills(): number {
    const events = readFileSync(join(this.#path, isCgroupV2 ? 'memory.events' : 'memory.oom_control'), 'utf8')
    return Number(/^oom_kill (\d+)/m.exec(events)![1])
  }

  /** Processes that still run return to the test's own cgroup. */
  remove(): void {
    const own = (isCgroupV2 ? /^0::(.*)/m : /^\d+:memory:(.*)/m).exec(readFileSync('/proc/self/cgroup', 'utf8'))![1]!
    const next = () => readFileSync(this.processesFile, 'utf8').split('\n', 1)[0]
    for (let pid = next(); pid; pid = next()) {
      try {
        writeFileSync(join(this.#path, '..', own, 'cgroup.procs'), pid)
      } catch (error) {
        // It may have ended meanwhile.
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
      }
    }
    rmdirSync(this.#path)
  }
}
