import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Container, VolumeMountStatus } from '../../../api/schema/generated/types/core-v1.ts'
import { subPathsOf } from './mounts.ts'

/** The actual mount modes of a running container that requests `recursiveReadOnly`. */
export function readOnlyMountsOf(
  directory: string,
  container: Container,
  attempt: number,
): VolumeMountStatus[] | undefined {
  if (!container.volumeMounts?.some(({ recursiveReadOnly }) => recursiveReadOnly)) return undefined
  return container.volumeMounts.map(({ name, mountPath, readOnly }, index) => {
    const isBound = existsSync(join(subPathsOf(directory, '..read-only', container.name), `${attempt}-${index}`))
    return { name, mountPath, ...(readOnly && { readOnly, recursiveReadOnly: isBound ? 'Enabled' : 'Disabled' }) }
  })
}
