import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { listDirectory } from '../../../../worker/host/list-directory.ts'

export interface WatchdogDevice {
  path: string
  identity: string
  /** The kernel's softdog, which resets exactly at its timeout. */
  isSoftware: boolean
  /** It is also /dev/watchdog. */
  isFirst: boolean
  isAlarmOnly: boolean
}

/** WDIOF_ALARMONLY of linux/watchdog.h */
const alarmOnlyOption = 0x400

/**
 * The devices for the guard: softdog and the first device, or all devices if softdog is missing. It opens none, because that
 * starts a device. It omits those that cannot be stopped again, or of which the kernel does not say so.
 * @param root the directory that has `sys` and `dev`
 */
export function watchdogDevices(root: string): WatchdogDevice[] {
  const folder = join(root, 'sys/class/watchdog')
  const devices = listDirectory(folder).flatMap((name) => {
    const [identity = '', nowayout, options] = ['identity', 'nowayout', 'options'].map((file) =>
      attribute(join(folder, name, file)),
    )
    if (nowayout !== '0') return []
    return {
      path: join(root, 'dev', name),
      identity,
      isSoftware: identity === 'Software Watchdog',
      isFirst: name === 'watchdog0',
      // Older kernels lack `options`, so Intel AMT is also recognised by its name.
      isAlarmOnly: identity === 'iamt_wdt' || (Number(options) & alarmOnlyOption) !== 0,
    }
  })
  const hasSoftware = devices.some(({ isSoftware }) => isSoftware)
  return devices.filter(({ isSoftware, isFirst }) => isSoftware || isFirst || !hasSoftware)
}

function attribute(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1').trim()
  } catch {
    // This kernel lacks it, or the driver was just unloaded.
    return undefined
  }
}
