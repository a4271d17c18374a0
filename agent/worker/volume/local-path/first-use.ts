import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isMountPoint } from '../../../../mesh/removal/mount-id.ts'
import { resolveLinks } from './node-path.ts'
import { trashName } from './trash-directory.ts'

/** Throws the remedy if a `nodePath` without a marker must not become a directory of volumes. */
export function assertFitForFirstUse(directory: string, fstab = '/etc/fstab'): void {
  const absent = mountPointsIn(fstab).find((point) => `${directory}/`.startsWith(`${point}/`) && !isMountPoint(point))
  if (absent) throw new Error(`mount ${absent}, or remove it from ${fstab}`)
  const taken = [trashName, '.restore'].map((name) => join(directory, name)).find((path) => existsSync(path))
  if (taken) throw new Error(`move ${taken} away, because Skein uses that name and would delete its contents`)
}

function mountPointsIn(fstab: string): string[] {
  if (!existsSync(fstab)) return []
  return readFileSync(fstab, 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([device, point]) => !device!.startsWith('#') && point?.startsWith('/'))
    .map(([, point]) => resolveLinks(resolve(point!.replaceAll('\\040', ' '))))
}
