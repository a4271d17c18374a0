import { readFileSync } from 'node:fs'
import { runProgram } from './program.ts'

/**
 * The systemd service that would start this process again after a kill. Undefined if there is none.
 * Rejects if `systemctl` fails.
 */
export async function restartingService(): Promise<string | undefined> {
  const cgroups = readFileSync('/proc/self/cgroup', 'utf8').replaceAll('\n', '/').split('/')
  const unit = cgroups.find((name) => name.endsWith('.service'))
  if (unit === undefined || process.ppid !== 1) return undefined
  const shown = await runProgram(['systemctl', 'show', '--property=MainPID,Restart', unit])
  if (!shown.includes(`MainPID=${process.pid}\n`) || !/^Restart=(always|on-failure|on-abnormal|on-abort)$/m.test(shown))
    return undefined
  return unit
}
