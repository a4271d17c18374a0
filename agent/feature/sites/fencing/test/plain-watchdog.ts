import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Creates a watchdog of plain files below `root`, and returns the path of its device. */
export function addWatchdog(root: string, number = 0, identity = 'Software Watchdog', nowayout = 0): string {
  const [folder, device] = [join(root, `sys/class/watchdog/watchdog${number}`), join(root, `dev/watchdog${number}`)]
  for (const path of [folder, join(root, 'dev')]) mkdirSync(path, { recursive: true })
  writeFileSync(device, '')
  writeFileSync(join(folder, 'identity'), `${identity}\n`)
  writeFileSync(join(folder, 'nowayout'), `${nowayout}\n`)
  return device
}
