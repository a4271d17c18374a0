/** The kernel frees memory by writing dirty pages through this process, so memory pressure must neither block nor kill it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { lockCode } from '../../thread/lock-code.ts'
import { raisePriority } from '../../thread/priority.ts'
import { runtimeSettings } from '../../thread/runtime-settings.ts'
import type { Program } from './exec.ts'
import { libc } from './libc.ts'

const [setIoFlusher, getIoFlusher] = [57, 58]

/** Bun reads these only at its start. */
const settings = {
  ...runtimeSettings,
  // Threads start on demand. With the default of one for each CPU, a few slow syncs would stall every volume.
  UV_THREADPOOL_SIZE: '64',
}

/**
 * Returns the command with which this program must start again, or undefined if it need not. The flag of an I/O flusher
 * belongs to one thread, and only an exec passes it to Bun's own threads.
 */
export function prepareRestart(): Program | undefined {
  const isNewFlusher = libc.prctl(getIoFlusher, 0, 0, 0, 0) === 0 && libc.prctl(setIoFlusher, 1, 0, 0, 0) === 0
  if (!isNewFlusher && Object.entries(settings).every(([name, value]) => process.env[name] === value)) return undefined
  Object.assign(process.env, settings)
  return { executable: '/proc/self/exe', argv: readFileSync('/proc/self/cmdline', 'utf8').split('\0').slice(0, -1) }
}

export function protectFromPressure(): void {
  // The restart has named the process "exe".
  writeFileSync('/proc/self/comm', 'skein-mirror')
  lockCode()
  raisePriority()
  try {
    writeFileSync('/proc/self/oom_score_adj', '-1000')
  } catch {
    // Like the flag of an I/O flusher, this needs CAP_SYS_RESOURCE, which some containers lack.
  }
}
