import type { Informer } from '../../api/client/informer.ts'
import { secrets } from '../../api/schema/generated/resources.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import type { DiskSpaceOwner } from './disk-space/owner.ts'
import { ImagePrefetcher } from './image/prefetch/prefetcher.ts'
import { defaultLimits } from './node/flags.ts'
import { readAll } from './pod/container-starter.ts'
import type { WorkerContext } from './pod/context/worker-context.ts'
import type { WorkerOptions } from './worker-options.ts'

/** Creates the worker's prefetcher. It stops short of the disk usage at which images would be collected. */
export function neighbourImages(
  parts: WorkerContext,
  { nodeName, dataDirectory, bulk, limits = defaultLimits, isEligibleNode = () => true }: WorkerOptions,
  ownPods: Informer<Pod>,
  diskSpace: DiskSpaceOwner,
  pulled: () => void,
): ImagePrefetcher {
  return new ImagePrefetcher({
    ...parts,
    nodeName,
    isEligibleNode,
    ownPods,
    pulled,
    bulk,
    async secrets(namespace, names) {
      const found = await readAll(parts.client, secrets, namespace, names)
      return [...found.values()].filter((secret) => secret !== undefined)
    },
    async hasDiskSpace() {
      if (parts.pressure.conditions.includes('DiskPressure')) return false
      return !(await diskSpace.makeRoom(dataDirectory, { kind: 'prefetch', maxUsedPercent: limits.lowPercent }))
    },
  })
}
