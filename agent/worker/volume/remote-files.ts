/** Applies `fsGroup` and `subPath` in a child process. A server that dies meanwhile would block the threads of all file operations. */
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
    const error = await runOn(path, 'skein-fs-group', [`${gid}`, policy])
    if (error !== undefined) throw new Error(`fsGroup was not applied: ${error}`)
  },
}

/** As `bindSubPath`. */
export async function bindRemoteSubPath(volume: string, subPath: string, target: string): Promise<string> {
  const error = await runOn(volume, 'skein-sub-path', [subPath, target])
  if (error !== undefined) throw new Error(error)
  return target
}

/** Runs one of the programs of agent/main.ts for as long as the mount responds. Returns why it has failed. */
async function runOn(path: string, argv0: string, args: string[]): Promise<string | undefined> {
  const script = isCompiled ? [] : [join(import.meta.dir, '../../main.ts')]
  const command = [`/proc/${process.pid}/exe`, ...script, path, ...args]
  const child = startProgram(command, { argv0, stdio: ['ignore', 'ignore', 'pipe'] })
  const errors = new Response(child.stderr).text()
  while ((await Promise.race([child.exited, Bun.sleep(5000)])) === undefined) {
    if ((await probeMount(path, silenceMs)) !== 'silent') continue
    child.kill('SIGKILL')
    return "the volume's file server stopped responding"
  }
  return child.exitCode === 0 ? undefined : (await errors).trim().slice(0, 300)
}
