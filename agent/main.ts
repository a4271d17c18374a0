// Bun 1.5.0 moves @peculiar/x509's own dependencies before the polyfill that mesh/identity imports for them, when it
// compiles: it has to come first of all.
import 'reflect-metadata'
import { writeSync } from 'node:fs'
import { isatty } from 'node:tty'
import { restartWithRuntimeSettings } from '../mesh/thread/runtime-settings.ts'
import type { Terminal } from './cli/command-line.ts'
import { forbidCoreDumps } from './host/core-dumps.ts'
import { packedToken } from './payload/packed-token.ts'

/** Whole and in order before the process ends; a reader that has gone (`skein help | head -1`) is no failure. */
function write(fd: number, text: string): void {
  let left: Uint8Array = Buffer.from(text)
  while (left.length > 0) {
    try {
      left = left.subarray(writeSync(fd, left))
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code === 'EPIPE') return
      if (code !== 'EAGAIN') throw error
      Bun.sleepSync(1)
    }
  }
}

/** A copy of the executable that has a token packed in needs no argument to join. */
function commandLine(): string[] {
  const given = process.argv.slice(2)
  const linkName = /(?:^|\/)(kubectl|helm)$/.exec(process.argv0)?.[1]
  if (linkName) return [linkName, '--', ...given]
  return given.length === 0 && packedToken(process.execPath) !== undefined ? ['start'] : given
}

function exitWith({ message }: Error): never {
  write(2, message)
  process.exit(1)
}

forbidCoreDumps()

if (process.argv0 === 'skein-guard') {
  const { runGuard } = await import('./feature/sites/fencing/guard/guard.ts')
  await runGuard(process.argv[2]!, process.argv[3])
  process.exit(0)
}

if (process.argv0 === 'skein-responder') {
  const { runResponder } = await import('./feature/network/load-balancer/responder/run.ts')
  await runResponder(process.argv[2]!)
  process.exit(0)
}

if (process.argv0 === 'skein-mirror') {
  const { runMirror } = await import('../mesh/mirror/service/run.ts')
  await runMirror(process.argv.slice(2))
  process.exit(0)
}

if (process.argv0 === 'skein-fs-group') {
  const { applyFsGroup } = await import('./worker/volume/filesystem/fs-group.ts')
  await applyFsGroup(process.argv[2]!, Number(process.argv[3]), process.argv[4]).catch(exitWith)
  process.exit(0)
}

if (process.argv0 === 'skein-sub-path') {
  const { bindSubPath } = await import('./worker/volume/filesystem/sub-path.ts')
  await bindSubPath(process.argv[2]!, process.argv[3]!, process.argv[4]!).catch(exitWith)
  process.exit(0)
}

const words = commandLine()
// Here, and not in the command: what a node loads would be loaded twice.
if (words[0] === 'start') restartWithRuntimeSettings()

// kubectl runs a file of this name as `kubectl skein`.
const isPlugin = /(^|\/)kubectl-skein$/.test(process.argv0)
const table = isPlugin ? (await import('./cli/kubectl-plugin.ts')).pluginTable : undefined

const terminal: Terminal = {
  out: (text) => write(1, text),
  err: (text) => write(2, text),
  isOutTerminal: isatty(1),
  isErrTerminal: isatty(2),
  env: process.env,
}
// Imported only now, so that the guard, the responder and the mirror do not keep it in memory.
const { runCommandLine } = await import('./cli/command-line.ts')
process.exit(await runCommandLine(words, terminal, table))
