/** Which test files need root. They declare it by an import, and all other files run without root's capabilities. */

import { hasRoot } from '../../test/lab/root.ts'
import { dependentsOf, type Graph } from './dependencies.ts'

export interface Privileges {
  /** The file cannot run without root. */
  needsRoot(file: string): boolean
  /** The file needs root, or has single tests that are skipped without root. */
  usesRoot(file: string): boolean
}

export function privilegesOf(imports: Graph): Privileges {
  const needing = dependentsOf(imports, ['test/lab/needs-root.ts'])
  const using = dependentsOf(imports, ['test/lab/root.ts'])
  return { needsRoot: (file) => needing.has(file), usesRoot: (file) => using.has(file) }
}

/** Not all: root has to read a checkout that another user owns, and apt changes its user to download a package. */
const dropped = ['sys_admin', 'net_admin', 'net_raw', 'net_bind_service', 'mknod', 'chown']
  .map((name) => `-${name}`)
  .join()

/** The command without the capabilities for namespaces, mounts and network set-up. An undeclared need then fails for root too. */
export function withoutRoot(command: string[]): string[] {
  return hasRoot ? ['setpriv', `--bounding-set=${dropped}`, `--inh-caps=${dropped}`, '--', ...command] : command
}
