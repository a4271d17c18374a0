import { existsSync, readFileSync } from 'node:fs'
import type { Host } from './rebooter.ts'

export const thisHost: Host = {
  isRebootRequired: () => existsSync('/run/reboot-required'),
  bootId: () => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(),
  async reboot() {
    const child = Bun.spawn(['systemctl', 'reboot'], { stdio: ['ignore', 'ignore', 'pipe'] })
    const [message] = await Promise.all([child.stderr.text(), child.exited])
    // The shutdown may end the command with a signal.
    if (child.exitCode) throw new Error(`systemctl reboot failed: ${message.trim()}`)
  },
}
