import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readSysctl, setSysctl } from './sysctl.ts'

export const loopbackRouting = 'net/ipv4/conf/all/route_localnet'
/** This file exists if the setting was off before Skein turned it on. */
const noteName = 'loopback-was-kept-in'

/**
 * Turns on `route_localnet`, so that NodePorts and hostPorts can be reached at 127.0.0.1. From then on only the guard
 * rules keep other hosts from reaching loopback addresses. Returns a message if the setting cannot be changed.
 */
export function enableLoopbackRouting(stateDirectory: string): string[] {
  try {
    if (readSysctl(loopbackRouting) === '1') return []
    writeFileSync(join(stateDirectory, noteName), '')
    setSysctl(loopbackRouting, '1', 'for NodePorts and hostPorts to work at 127.0.0.1')
    return []
  } catch (error) {
    return [(error as Error).message]
  }
}

/** Restores `route_localnet`, which is unsafe without the guard rules. */
export function disableLoopbackRouting(stateDirectory: string): void {
  const note = join(stateDirectory, noteName)
  if (!existsSync(note)) return
  setSysctl(loopbackRouting, '0', 'to block remote access to programs that listen at 127.0.0.1')
  rmSync(note)
}
