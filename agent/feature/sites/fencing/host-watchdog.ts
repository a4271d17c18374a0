import type { Role } from '../../../../mesh/link/links.ts'
import { runProgram } from '../../../../mesh/program/program.ts'
import { degraded, ok } from '../../../framework/command/check-result.ts'
import type { RequirementResult } from '../../../framework/feature.ts'
import { listDirectory } from '../../../worker/host/list-directory.ts'
import { ownsMachine, targetOf } from '../../../worker/host/machine-owner.ts'
import { watchdogDevices } from './guard/watchdog-devices.ts'
import { watchdogRemedy } from './warnings.ts'

/** Ubuntu's blacklist of watchdog drivers does not apply to a module that is loaded by its name. */
export async function loadSoftdog(): Promise<void> {
  if (!watchdogDevices('/').some(({ isSoftware }) => isSoftware))
    await runProgram(['modprobe', 'softdog', 'nowayout=0'])
}

/** Loads no module and opens no device. */
export async function checkHost(
  role: Role,
  options: { worker?: { cgroupRoot: string } },
): Promise<RequirementResult[]> {
  if (role === 'edge' || !ownsMachine(options.worker?.cgroupRoot)) return []
  const ofSystemd = listDirectory('/proc/1/fd').map((name) => targetOf(`/proc/1/fd/${name}`))
  const devices = watchdogDevices('/').filter(({ isAlarmOnly }) => !isAlarmOnly)
  const free = devices.filter(
    ({ path, isFirst }) => !ofSystemd.includes(path) && !(isFirst && ofSystemd.includes('/dev/watchdog')),
  )
  if (free.length > 0) return [ok('watchdog', free.map(({ identity }) => identity).join(', '))]
  const steps = await runProgram(['modprobe', '--dry-run', '--verbose', 'softdog']).catch(() => '')
  if (/^insmod .*softdog/m.test(steps))
    return [ok('watchdog', 'softdog, which is loaded when this site has a protected namespace')]
  const found = devices.length > 0 ? 'systemd holds the only device' : 'no suitable device'
  return [degraded('watchdog', found, `a protected database can run twice if this server hangs: ${watchdogRemedy}`)]
}
