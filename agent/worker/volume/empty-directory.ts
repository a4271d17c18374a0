import { chmod, chown, mkdir } from 'node:fs/promises'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { wholeUnits } from '../pod/resources.ts'
import { mountMemory } from './memory-folder.ts'

export async function makeEmptyDirectory(directory: string, pod: Pod, medium = '', sizeLimit?: string): Promise<void> {
  if (medium !== 'Memory' && medium !== '') throw new Error(`medium ${medium} is not supported yet`)
  const isMade = (await mkdir(directory, { recursive: true })) !== undefined
  const size = wholeUnits(sizeLimit)
  const isMounted = medium === 'Memory' && mountMemory(directory, size ? `mode=0777,size=${size}` : 'mode=0777')
  if (!isMade && !isMounted) return
  const group = pod.spec!.securityContext?.fsGroup
  if (group !== undefined) await chown(directory, 0, group)
  await chmod(directory, group === undefined ? 0o777 : 0o2777)
}
