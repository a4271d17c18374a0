import { existsSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tryProgram } from '../../../mesh/program/program.ts'
import { realPathOf } from '../../cluster/node-record.ts'
import { replaceFile } from '../../config/replace-file.ts'
import { unlinkClients } from './client-links.ts'
import { addedDirectives, ownUnit, packagedUnit, type UnitOptions, unitName, unitText } from './unit.ts'

/** It exists if systemd is the machine's init system, see sd_booted(3). */
const bootedDirectory = '/run/systemd/system'

/** Throws if systemd is not running or the unit is masked. */
export function assertSystemdRuns(): void {
  if (!existsSync(bootedDirectory)) {
    throw new Error('this machine does not use systemd: configure its init system to run `skein start`')
  }
  if (realPathOf(ownUnit) === '/dev/null') throw new Error(`${unitName} is masked: run systemctl unmask skein first`)
}

export interface Installation extends Pick<UnitOptions, 'executable' | 'flags'> {
  dataDirectory: string
}

/** Makes the node start at every boot, and returns the unit's path. Lines that a user added to the unit are kept. */
export async function installUnit({ dataDirectory, ...command }: Installation): Promise<string> {
  // systemd does not follow links when it looks for the mounts of a path.
  const mounts = [...new Set([dataDirectory, realPathOf(dataDirectory)])]
  const present = existsSync(ownUnit) ? readFileSync(ownUnit, 'utf8') : ''
  const text = unitText({ ...command, mounts, added: addedDirectives(present) })
  // An identical copy in /etc would hide the changes of later package versions.
  const isPackaged = existsSync(packagedUnit) && readFileSync(packagedUnit, 'utf8') === text
  if (isPackaged) await rm(ownUnit, { force: true })
  else if (text !== present) await replaceFile(ownUnit, text)
  await systemctl('daemon-reload')
  await systemctl('enable', unitName)
  return isPackaged ? packagedUnit : ownUnit
}

/** Makes the node use its new settings or executable; its pods keep running. Returns the ID of the invocation that ends. */
export async function restartUnit(): Promise<string> {
  const { InvocationID } = await readUnitState()
  await systemctl('restart', '--no-block', unitName)
  return InvocationID
}

const stateProperties = ['InvocationID', 'ActiveState', 'SubState', 'Result', 'Job'] as const

/** See org.freedesktop.systemd1(5). */
export type UnitState = Record<(typeof stateProperties)[number], string>

export async function readUnitState(): Promise<UnitState> {
  const text = await systemctl('show', `--property=${stateProperties.join(',')}`, unitName)
  return Object.fromEntries(text.split('\n').map((line) => line.split('=')))
}

/** Stops and disables the unit, and removes it unless it belongs to a package. Also removes the links `kubectl` and `helm`. */
export async function removeUnit(): Promise<void> {
  if (existsSync(bootedDirectory)) await systemctl('disable', '--now', unitName)
  await rm(ownUnit, { force: true })
  if (existsSync(bootedDirectory)) await systemctl('daemon-reload')
  unlinkClients(process.execPath)
}

async function systemctl(...args: string[]): Promise<string> {
  // systemd applies the unit's own timeouts.
  const { exitCode, stdout, stderr } = await tryProgram(['systemctl', ...args], { timeoutMs: Infinity })
  if (exitCode !== 0) throw new Error(`systemctl ${args.join(' ')} failed: ${stderr.trim()}`)
  return stdout
}
