/** The kernel frees memory by writing dirty pages through this process, so memory pressure must neither block nor kill it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { lockCode } from '../../thread/lock-code.ts'
import { raisePriority } from '../../thread/priority.ts'
import { exec } from './exec.ts'
import { libc } from './libc.ts'

const [setIoFlusher, getIoFlusher] = [57, 58]

/** Bun reads these only at its start. */
const settings = {
  // Threads start on demand. With the default of one for each CPU, a few slow syncs would stall every volume.
  UV_THREADPOOL_SIZE: '64',
}

/**
 * Starts this program again under the same PID, and returns the second time. The flag of an I/O flusher belongs to one
 * thread, and an exec is the only way to pass it to Bun's own threads. An upgrade keeps the flag and the settings.
 */
export function restartAsIoFlusher(): void {
  const isNew = libc.prctl(getIoFlusher, 0, 0, 0, 0) === 0 && libc.prctl(setIoFlusher, 1, 0, 0, 0) === 0
  if (!isNew && Object.entries(settings).every(([name, value]) => process.env[name] === value)) return
  const argv = readFileSync('/proc/self/cmdline', 'utf8').split('\0').slice(0, -1)
  exec(process.execPath, argv, { ...process.env, ...settings })
}

export function protectFromPressure(): void {
  lockCode()
  raisePriority()
  try {
    writeFileSync('/proc/self/oom_score_adj', '-1000')
  } catch {
    console.error('The mirror process lacks CAP_SYS_RESOURCE, so a shortage of memory can stall or kill it.')
  }
}
