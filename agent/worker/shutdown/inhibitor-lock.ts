/** Uses systemd-logind's inhibitor locks, which delay a shutdown and notify their holders when it begins. */
import { readFileSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { runProgram, streamProgram } from '../../../mesh/program/program.ts'

const manager = 'org.freedesktop.login1.Manager'
/** Removed by a reboot. The name sorts after the file of unattended-upgrades, which sets the same option. */
const settingFile = '/run/systemd/logind.conf.d/zz-skein.conf'

const run = async (...command: string[]): Promise<string> => (await runProgram(command, { timeoutMs: 30_000 })).trim()

async function property(name: string): Promise<string | undefined> {
  return (
    await run('busctl', '--system', 'get-property', 'org.freedesktop.login1', '/org/freedesktop/login1', manager, name)
  ).split(' ')[1]
}

export const isShuttingDown = async (): Promise<boolean> => (await property('PreparingForShutdown')) === 'true'

export const isService = (): boolean => readFileSync('/proc/self/cgroup', 'utf8').includes('/skein.service')

/** Whether systemd is already stopping its units. False without systemd. */
export async function isMachineStopping(): Promise<boolean> {
  const state = await runProgram(['systemctl', 'show', '--property=SystemState'], { timeoutMs: 5000 }).catch(() => '')
  return state.includes('=stopping')
}

/** Whether systemd is stopping this agent without starting it again. False without systemd. */
export async function isStayingDown(): Promise<boolean> {
  const command = ['systemctl', 'list-jobs', '--no-legend', 'skein.service']
  const job = isService() ? await runProgram(command, { timeoutMs: 5000 }).catch(() => '') : ''
  const [_id, _unit, type] = job.trim().split(/\s+/)
  return type === 'stop' || isMachineStopping()
}

/** Ensures that logind allows a delay of `delayMs`; its default is five seconds. */
export async function ensureInhibitDelay(delayMs: number): Promise<void> {
  const isAllowed = async () => Number(await property('InhibitDelayMaxUSec')) >= delayMs * 1000
  if (await isAllowed()) return
  const setting = `InhibitDelayMaxSec=${Math.ceil(delayMs / 1000)}`
  await mkdir(dirname(settingFile), { recursive: true })
  await writeFile(settingFile, `[Login]\n${setting}\n`)
  await run('systemctl', 'kill', '--signal=HUP', 'systemd-logind.service')
  if (!(await isAllowed())) throw new Error(`systemd-logind has not applied ${setting} from ${settingFile}`)
}

/**
 * Waits for a shutdown and delays it until `prepare` resolves. Rejects when the lock is lost or the signal aborts.
 * `isReboot` is also false if the kind is unknown, as for a scheduled shutdown.
 */
export async function inhibitShutdown(
  prepare: (isReboot: boolean) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const command = [
    // An agent that is killed must not leave its lock.
    'setpriv',
    '--pdeathsig',
    'TERM',
    'systemd-inhibit',
    '--what=shutdown',
    '--mode=delay',
    '--who=Skein',
    '--why=Pods are ended first',
    'busctl',
    '--system',
    'monitor',
    `--match=type='signal',interface='${manager}',member='PrepareForShutdown'`,
    // Before systemd 255, only the request tells a reboot from a poweroff.
    ...['Reboot', 'RebootWithFlags'].map(
      (name) => `--match=type='method_call',interface='${manager}',member='${name}'`,
    ),
  ]
  // Any user can send this D-Bus signal, so confirm it with logind.
  for await (const output of streamProgram(command, signal))
    if (await isShuttingDown()) return await prepare(Buffer.from(output).includes('Member=Reboot'))
  throw new Error('systemd-inhibit exited')
}
