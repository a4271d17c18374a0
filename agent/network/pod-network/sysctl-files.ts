/** The kernel settings that an administrator has chosen for every boot. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface ChosenSysctl {
  value: string
  /** The file or command line that sets it. */
  source: string
}

/** In the order of rising priority. The distribution's defaults in /usr/lib/sysctl.d are no choice. See sysctl.d(5). */
const dropIns = ['usr/local/lib/sysctl.d', 'run/sysctl.d', 'etc/sysctl.d']
const lastFiles = ['etc/sysctl.conf', 'etc/ufw/sysctl.conf']

export function readOptional(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    // It is absent, or hidden from this process.
    return undefined
  }
}

/** By the setting's name, written with dots. `root` is for tests. */
export function chosenSysctls(root = '/'): Map<string, ChosenSysctl> {
  const chosen = new Map<string, ChosenSysctl>()
  const add = (name: string, value: string, source: string) => chosen.set(name.replaceAll('/', '.'), { value, source })
  for (const word of (readOptional(join(root, 'proc/cmdline')) ?? '').trim().split(' ')) {
    const [name = '', value = ''] = word.replace(/^panic=/, 'sysctl.kernel.panic=').split('=')
    if (/^sysctl[./]/.test(name)) add(name.slice('sysctl.'.length), value, "the kernel's command line")
  }
  const found = dropIns.flatMap((directory) => globSync(`${directory}/*.conf`, { cwd: root }))
  const byName = new Map(found.map((file) => [file.split('/').at(-1)!, file]))
  for (const file of [...[...byName.keys()].sort().map((name) => byName.get(name)!), ...lastFiles]) {
    for (const [, name, value] of (readOptional(join(root, file)) ?? '').matchAll(/^[ \t]*-?([\w./]+)[ \t]*=(.*)/gm))
      add(name!, value!.trim(), `/${file}`)
  }
  return chosen
}
