import { readlinkSync } from 'node:fs'
import { isCompiled } from '../../../mesh/thread/thread.ts'

/** PROC_PID_INIT_INO of the kernel. */
const hostPidNamespace = 'pid:[4026531836]'

export function targetOf(link: string): string | undefined {
  try {
    return readlinkSync(link)
  } catch {
    // The link is gone, or this user may not read it.
    return undefined
  }
}

/**
 * Only a node that has the machine to itself may load a watchdog, reset the machine or change the kernel's global
 * settings. That excludes containers and the test lab.
 */
export function ownsMachine(cgroupRoot: string | undefined): boolean {
  if (cgroupRoot || !isCompiled || targetOf('/proc/self/ns/pid') !== hostPidNamespace) return false
  return targetOf('/proc/self/ns/net') === targetOf('/proc/1/ns/net')
}
