/** Applies `fsGroup` in a child process. A server that dies meanwhile would block the threads that all file operations share. */
import { join } from 'node:path'
import { runProgram, startProgram } from '../../../mesh/program/program.ts'
import { isCompiled } from '../../../mesh/thread/thread.ts'
import { probeMount } from './share-mounts.ts'
import type { FileAccess } from './volume-group.ts'

/** Longer than a failover. */
const silenceMs = 60_000

export const remoteFiles: FileAccess = {
  groupOf: async (path) => Number(await runProgram(['stat', '-c', '%g', path], { timeoutMs: silenceMs })),
  async apply(path, gid, policy = 'Always') {
    const script = isCompiled ? [] : [join(import.meta.dir, '../../main.ts')]
    const command = [`/proc/${process.pid}/exe`, ...script, path, `${gid}`, policy]
    const child = startProgram(command, { argv0: 'skein-fs-group', stdio: ['ignore', 'ignore', 'pipe'] })
    const errors = new Response(child.stderr).text()
    while ((await Promise.race([child.exited, Bun.sleep(5000)])) === undefined) {
      if ((await probeMount(path, silenceMs)) !== 'silent') continue
      child.kill('SIGKILL')
      throw new Error('its file server stopped responding while fsGroup was applied')
    }
    if (child.exitCode !== 0) throw new Error(`fsGroup was not applied: ${(await errors).trim().slice(0, 300)}`)
  },
}
