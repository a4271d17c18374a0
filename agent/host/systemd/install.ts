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

/** Starts the node now and at every boot, and returns the unit's path. Lines that a user added to the unit are kept. */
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
  // A restart makes a running node use its new settings or executable. Its pods keep running.
  await systemctl('restart', '--no-block', unitName)
  return isPackaged ? packagedUnit : ownUnit
}

/** Stops and disables the unit, and removes it unless it belongs to a package. Also removes the links `kubectl` and `helm`. */
export async function removeUnit(): Promise<void> {
  if (existsSync(bootedDirectory)) await systemctl('disable', '--now', unitName)
  await rm(ownUnit, { force: true })
  if (existsSync(bootedDirectory)) await systemctl('daemon-reload')
  unlinkClients(process.execPath)
}

async function systemctl(...args: string[]): Promise<void> {
  // systemd applies the unit's own timeouts.
  const { exitCode, stderr } = await tryProgram(['systemctl', ...args], { timeoutMs: Infinity })
  if (exitCode !== 0) throw new Error(`systemctl ${args.join(' ')} failed: ${stderr.trim()}`)
}
