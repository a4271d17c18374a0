import { quantityValue } from '../../../../../../api/schema/quantity.ts'
import { sizeText } from '../../../../../../api/schema/size-text.ts'
import type { LocalVolume } from '../../shared/volume.ts'
import type { RepositoryFiles } from '../restic/files.ts'

/** A local-path volume can outgrow its capacity, and small capacities are often arbitrary. */
const leastCapacityBytes = 2 ** 30
/** Even an empty file takes room in a destination. */
const blockBytes = 4096

/**
 * Limits a repository to the backups that are kept and the two passes of the next, each of the PV's whole capacity. The stored
 * files count, because a limit for each job would start again with every retry.
 */
export async function withQuota(
  files: RepositoryFiles,
  { name, object }: LocalVolume,
  keep: number,
): Promise<RepositoryFiles> {
  const limitBytes = (keep + 2) * Math.max(leastCapacityBytes, quantityValue(object.spec?.capacity?.storage ?? '0'))
  let usedBytes = 0
  for (const type of ['data', 'index', 'snapshots', 'locks'])
    for (const { sizeBytes } of await files.list(type)) usedBytes += sizeBytes + blockBytes
  return {
    ...files,
    async write(file, content) {
      usedBytes += content.byteLength + blockBytes
      if (usedBytes <= limitBytes) return files.write(file, content)
      throw new Error(
        `the backups of this volume have reached their limit of ${sizeText(limitBytes)}: raise spec.capacity.storage with kubectl edit pv ${name}`,
      )
    },
  }
}
