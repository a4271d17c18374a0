import { existsSync, lstatSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { clusterAddresses } from '../../cluster/assignment/cluster-addresses.ts'
import { readAssignment } from '../../cluster/assignment/node-assignment.ts'
import { firstAssignment } from '../../cluster/assignment/requested-assignment.ts'
import type { CoreOptions } from '../../cluster/component-options.ts'
import { networkOptions, workerOptions } from '../../cluster/component-options.ts'
import { forgetNode, releaseConfiguration } from '../../cluster/node-record.ts'
import { loadLockRemoval } from '../../feature/access/lock/index.ts'
import { type DataDirectory, dataDirectoryAt, isLocked, lockNames } from '../../framework/data-directory.ts'
import { loadHooks } from '../../framework/feature.ts'
import { assertNoneRuns } from '../../framework/status.ts'
import { ClusterRanges } from '../../network/address/cluster-ranges.ts'
import { removeNetwork } from '../../network/host-setup.ts'
import { nodeFeatures } from '../../node/features.ts'
import { nameInUse } from '../../node/storage/data-directory-path.ts'
import { DiskReserve } from '../../node/storage/disk-reserve.ts'
import { openPayload, type Payload } from '../../payload/payload.ts'
import { removeWorker } from '../../worker/remove.ts'
import { hasNode, keptImages, linkedImages, localVolumes, removeData, removeState, wasReset } from './data-removal.ts'

export interface UninstallOptions {
  /** Also remove the keys and the cluster state. Images and the audit log stay for the next node. */
  state: boolean
  /** Also remove the node's data: keys, state, images and logs. */
  data: boolean
  /** With `data`: also remove the local-path volumes and the volume images. */
  volumes: boolean
  /** Called with this node's volumes before any data is removed. */
  listed(volumes: string[]): void | Promise<void>
}

/**
 * Removes what a stopped node left for its pods: containers, mounts, network links, the nftables table and cgroups. On
 * request it removes the node's data too. Idempotent. Returns a message for each piece of data that stays.
 */
export async function uninstall(options: CoreOptions, wishes: UninstallOptions, log: Logger): Promise<string[]> {
  const directory = dataDirectoryAt(nameInUse(options.dataDirectory))
  if (isLocked(directory.root)) return uninstallLocked(directory, wishes)
  const removesState = wishes.state || wishes.data
  const volumes = localVolumes(directory)
  const secondDisk = linkedImages(directory)
  // Only the link to a second disk is deleted.
  const deletable = secondDisk ? [...volumes, directory.volumeImages] : volumes
  const hasLock = existsSync(join(directory.root, lockNames.boot))
  const isNode = hasNode(directory)
  // Volumes, images and the audit log may be all that an earlier removal left.
  if (!isNode && !(removesState && (deletable.length > 0 || wasReset(directory) || hasLock))) {
    if (removesState && (await forgetNode(options.dataDirectory))) {
      return [
        `${directory.root} no longer holds a node: its record was removed, and the next start there creates a new node`,
      ]
    }
    if (!existsSync(directory.root)) throw new Error(`${directory.root} does not exist: nothing is installed there`)
    throw new Error(`${directory.root} is not a node's data directory (it contains no key): nothing was removed`)
  }
  await assertNoneRuns(directory.statusSocket)
  if (isNode) await removeParts(options, directory, log)
  if (!removesState) {
    await releaseConfiguration(options.dataDirectory)
    return []
  }
  await wishes.listed(volumes)
  // First, while the directory still resolves. Until the data is gone, the record inside it stops a start.
  await forgetNode(options.dataDirectory)
  const stays = await (wishes.data ? removeData(directory, wishes.volumes ? deletable : []) : removeState(directory))
  stays.push(...keptImages(secondDisk))
  return hasLock ? [...stays, ...(await (await loadLockRemoval()).removeUnusedLock(directory.root))] : stays
}

/** A locked node has no pods. Its data can only be kept or deleted as a whole. */
async function uninstallLocked({ root, statusSocket }: DataDirectory, wishes: UninstallOptions): Promise<string[]> {
  await assertNoneRuns(statusSocket)
  if (!wishes.volumes) {
    await releaseConfiguration(root)
    return [`${root} is kept: it is encrypted, and skein unlock opens it with the recovery key`]
  }
  await forgetNode(root)
  await (await loadLockRemoval()).destroyLocked(root)
  return []
}

/** Terminates the pods of a stopped node gracefully, and releases everything that uses its data directory. */
export function stopPods(options: CoreOptions, log: Logger): Promise<void> {
  return removeParts(options, dataDirectoryAt(nameInUse(options.dataDirectory)), log, true)
}

async function removeParts(
  options: CoreOptions,
  directory: DataDirectory,
  log: Logger,
  isGraceful = false,
): Promise<void> {
  // The runtime needs some space even to remove pods.
  for (const reserve of await DiskReserve.of(directory, log)) await reserve.releaseForStart()
  const payload: Payload | undefined = await openPayload({ directory: directory.payload, log }).catch(
    (error: Error) => {
      log.warn('the container runtime cannot be unpacked; cleaning up without it', { error: error.message })
      return undefined
    },
  )
  // A node that never joined a cluster may still have set up its addresses.
  const known = await readAssignment(directory.assignment).catch((error: Error) => {
    log.warn("this node's address assignment cannot be read; removing its network with the defaults of a first node", {
      error: error.message,
    })
    return undefined
  })
  const assignment = known ?? firstAssignment(options)
  const addresses = clusterAddresses(assignment, assignment.nodeNumber)
  const ranges = new ClusterRanges(assignment, assignment.nodeNumber)
  const sources = { options, assignment, directory, addresses, ranges, payload, log }
  for (const step of await loadHooks(nodeFeatures.features, 'uninstallBeforePods')) await step(directory)
  // If the node never got this far, containerd would create the folder for all to read, and it would not count as the node's.
  if (!lstatSync(directory.network, { throwIfNoEntry: false })) mkdirSync(directory.network, { mode: 0o700 })
  await removeWorker({ ...workerOptions(sources), clock: systemClock, isGraceful })
  for (const step of await loadHooks(nodeFeatures.features, 'uninstallAfterPods')) await step(directory, payload)
  await removeNetwork(networkOptions(sources))
}
