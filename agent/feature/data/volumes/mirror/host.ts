/** The kernel's DRBD module, which all programs of a host share. */
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { release } from 'node:os'
import { runProgram } from '../../../../../mesh/program/program.ts'
import { succeeds } from '../image/program.ts'
import { ModuleProbe } from './module-probe.ts'

const helperParameter = '/sys/module/drbd/parameters/usermode_helper'
/**
 * Status 0 allows a resync, but is no valid answer to `fence-peer`. So I/O stays frozen until the agent resumes it. The spelling
 * marks the module as Skein's: Ganeti and others set `/bin/true`.
 */
const helper = '/bin/./true'
const defaultHelper = '/sbin/drbdadm'

export const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

/** Empty while the module is not loaded. Reading it never waits for a disk or the peer. */
export const readProcDrbd = (): string => textOf('/proc/drbd')

const versionIn = (procDrbd: string): string | undefined => /^version: (\S+)/.exec(procDrbd)?.[1]

export const isModuleOurs = (): boolean => textOf(helperParameter).trim() === helper

export interface DrbdHost {
  procDrbd: string
  helper: string
  /** The names in /etc/drbd.d. */
  configurationFiles: string[]
}

/** The module has one helper for all devices, so Skein cannot share it. */
export function conflictOn(host: DrbdHost): string | undefined {
  const version = versionIn(host.procDrbd)
  if (version && !version.startsWith('8.4.')) return `this machine has DRBD ${version}, and mirrors need DRBD 8.4`
  if (host.helper === helper) return undefined
  const isUsed = host.procDrbd.includes(' cs:') || host.configurationFiles.some((name) => name.endsWith('.res'))
  return isUsed ? 'this machine already uses DRBD (see /proc/drbd and /etc/drbd.d)' : undefined
}

function isInHostNetwork(): boolean {
  try {
    return readlinkSync('/proc/self/ns/net') === readlinkSync('/proc/1/ns/net')
  } catch {
    // Only root may read it, and `skein check` also runs without root.
    return true
  }
}

/** Of the loaded module, or else of the one that would be loaded. Undefined if there is none. */
export async function drbdVersion(): Promise<string | undefined> {
  const loaded = versionIn(readProcDrbd())
  return loaded ?? runProgram(['modinfo', '--field', 'version', 'drbd']).catch(() => undefined)
}

/** Why this machine cannot hold a mirror; undefined if it can. Loads no module. */
export async function mirrorObstacle(): Promise<string | undefined> {
  const procDrbd = readProcDrbd()
  const version = await drbdVersion()
  if (version === undefined) return 'this machine lacks the kernel module drbd'
  if (!isInHostNetwork()) return "this node runs in a network namespace, and DRBD uses only the host's network"
  return conflictOn({
    procDrbd: procDrbd || `version: ${version}`,
    helper: textOf(helperParameter).trim(),
    configurationFiles: existsSync('/etc/drbd.d') ? readdirSync('/etc/drbd.d') : [],
  })
}

export async function loadModule(): Promise<void> {
  const obstacle = await mirrorObstacle()
  if (obstacle) throw new Error(`${obstacle}, so it cannot hold a mirrored volume`)
  if (!readProcDrbd()) await runProgram(['modprobe', 'drbd'])
  await writeFile(helperParameter, helper)
  // DRBD's tools lock files in /var/lock, which is usually a link to /run/lock. They report it themselves if it is missing.
  for (const path of ['/run/lock', '/var/lock']) await succeeds(mkdir(path))
}

const probe = new ModuleProbe({
  stamp() {
    const paths = [`/lib/modules/${release()}/modules.dep`, '/etc/modprobe.d', '/etc/drbd.d']
    return [textOf(helperParameter), ...paths.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs)].join()
  },
  isInstalled: async () => !(await mirrorObstacle()),
  load: async () => isModuleOurs() || succeeds(loadModule()),
  nowMs: () => performance.now(),
  sleep: (ms) => Bun.sleep(ms),
})

export const isDrbdUsable = (): Promise<boolean> => probe.isUsable()
export const tryLoadModule = (): Promise<boolean> => probe.tryLoad()

/** Otherwise the fencing handlers of DRBD's next user would never run. */
export async function releaseModule(): Promise<void> {
  if (isModuleOurs() && !readProcDrbd().includes(' cs:')) await writeFile(helperParameter, defaultHelper)
}
