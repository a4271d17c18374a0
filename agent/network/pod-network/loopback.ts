import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readSysctl, setSysctl } from './sysctl.ts'

const setting = 'net/ipv4/conf/all/route_localnet'
/** There while the setting was off before. */
const noteName = 'loopback-was-kept-in'

/**
 * Lets the host's own packets get from 127.0.0.1 to pods, so that NodePorts and hostPorts answer there. Others are kept
 * from 127.0.0.1 by the rules alone then. Gives a sentence where the setting cannot be changed.
 */
export function enableLoopbackRouting(stateDirectory: string): string[] {
  try {
    if (readSysctl(setting) === '1') return []
    writeFileSync(join(stateDirectory, noteName), '')
    setSysctl(setting, '1', 'for NodePorts and hostPorts to answer at 127.0.0.1')
    return []
  } catch (error) {
    return [(error as Error).message]
  }
}

/** As it was: without the rules nothing would keep others out. */
export function disableLoopbackRouting(stateDirectory: string): void {
  const note = join(stateDirectory, noteName)
  if (!existsSync(note)) return
  setSysctl(setting, '0', 'to keep others from what listens at 127.0.0.1')
  rmSync(note)
}
