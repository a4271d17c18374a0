import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Container, VolumeMountStatus } from '../../../api/schema/generated/types/core-v1.ts'
import { subPathsOf } from './mounts.ts'

/** Of a running container that asks for `recursiveReadOnly`: what it got. */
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
