/**
 * On Ubuntu, needrestart restarts every service that uses an updated library. For the agent, that would ignore
 * maintenance windows and quorum, and repeat after each update while the guard or a shim keeps the old library.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readOptional } from '../../network/pod-network/sysctl-files.ts'
import { listDirectory } from '../../worker/host/list-directory.ts'

const directory = '/etc/needrestart/conf.d'
export const exemptionFile = `${directory}/skein.conf`

const exemption = `# Written by Skein, and removed by skein uninstall. Skein keeps this file if you change it.
$nrconf{override_rc}{qr(^skein\\.service$)} = 0;
`

export const hasNeedrestart = (root = '/'): boolean => existsSync(join(root, directory))

/** The file that says what needrestart does with the agent, and whether Skein wrote it. */
export function needrestartRule(root = '/'): { file: string; isOwn: boolean } | undefined {
  const dropIns = listDirectory(join(root, directory)).filter((name) => name.endsWith('.conf'))
  for (const file of [...dropIns.map((name) => join(directory, name)), '/etc/needrestart/needrestart.conf']) {
    const content = readOptional(join(root, file)) ?? ''
    const namesSkein = content.split('\n').some((line) => line.split('#')[0]!.includes('skein'))
    if (file === exemptionFile || namesSkein) return { file, isOwn: content === exemption }
  }
  return undefined
}

export function exemptFromNeedrestart(root = '/'): void {
  if (hasNeedrestart(root) && needrestartRule(root) === undefined)
    writeFileSync(join(root, exemptionFile), exemption, { mode: 0o644, flush: true })
}

export function removeNeedrestartExemption(root = '/'): void {
  if (readOptional(join(root, exemptionFile)) === exemption) rmSync(join(root, exemptionFile))
}
