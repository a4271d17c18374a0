/** systemd-logind holds a shutdown back for those who have asked it to, and tells them when one begins. */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'

const manager = 'org.freedesktop.login1.Manager'
/** Gone with the next boot. Read after that of unattended-upgrades, which sets the same. */
const settingFile = '/run/systemd/logind.conf.d/zz-skein.conf'

async function run(...command: string[]): Promise<string> {
  const child = Bun.spawn(command, { stdin: 'ignore', stderr: 'pipe', timeout: 30_000 })
  const [said, complaint] = await Promise.all([child.stdout.text(), child.stderr.text()])
  if ((await child.exited) !== 0) throw new Error(`${command[0]}: ${complaint.trim() || 'no answer'}`)
  return said.trim()
}

async function property(name: string): Promise<string | undefined> {
  return (
    await run('busctl', '--system', 'get-property', 'org.freedesktop.login1', '/org/freedesktop/login1', manager, name)
  ).split(' ')[1]
}

export const isShuttingDown = async (): Promise<boolean> => (await property('PreparingForShutdown')) === 'true'

/** Sees to it that logind waits so long; by itself it does for five seconds. */
export async function ensureInhibitDelay(delayMs: number): Promise<void> {
  const isAllowed = async () => Number(await property('InhibitDelayMaxUSec')) >= delayMs * 1000
  if (await isAllowed()) return
  const setting = `InhibitDelayMaxSec=${Math.ceil(delayMs / 1000)}`
  await mkdir(dirname(settingFile), { recursive: true })
  await writeFile(settingFile, `[Login]\n${setting}\n`)
  await run('systemctl', 'kill', '--signal=HUP', 'systemd-logind.service')
  if (!(await isAllowed())) throw new Error(`systemd-logind has not taken ${setting} from ${settingFile}`)
}

/** Waits for a shutdown, and holds it back until `prepare` is done. Rejects when the lock is lost, or with the signal. */
export async function inhibitShutdown(prepare: () => Promise<void>, signal: AbortSignal): Promise<void> {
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
  ]
  const child = Bun.spawn(command, { stdin: 'ignore', stderr: 'pipe', signal })
  try {
    // Any user can send such a signal: logind itself is asked.
    for await (const _ of child.stdout) if (await isShuttingDown()) return await prepare()
    throw new Error((await child.stderr.text()).trim() || 'systemd-inhibit has ended')
  } finally {
    child.kill()
  }
}
