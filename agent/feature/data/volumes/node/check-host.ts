import { networkInterfaces } from 'node:os'
import type { Role } from '../../../../../mesh/link/links.ts'
import { degraded, ok } from '../../../../framework/command/check-result.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import type { RequirementResult } from '../../../../framework/feature.ts'
import type { HolderNeeds } from '../holder/needs.ts'
import { imageObstacle } from '../image/host-support.ts'
import { mirrorObstacle } from '../mirror/host.ts'
import { hasNfsClient } from '../sharing/host.ts'
import { ownAddressIn } from '../storage-network/address.ts'
import { replicaDirectoryObstacle } from './replica-directory.ts'

type Options = HolderNeeds['options'] & { dataDirectory: string }

export async function checkHost(role: Role, options: object): Promise<RequirementResult[]> {
  if (role === 'edge') return [ok('volumes', 'an edge node holds no volumes of the classes copied and mirrored')]
  return [
    await checkClasses(),
    await checkSharing(),
    ...checkDisk(options as Options),
    ...checkNetwork(options as Options),
  ]
}

async function checkSharing(): Promise<RequirementResult> {
  if (await hasNfsClient()) return ok('shared-volumes', 'the kernel has an NFS 4 client')
  const cost = 'pods here cannot use shared ReadWriteMany volumes: install the module, and restart Skein'
  return degraded('shared-volumes', 'this machine lacks the kernel module nfsv4', cost)
}

function checkDisk({ dataDirectory, replicaDirectory }: Options): RequirementResult[] {
  const obstacle = replicaDirectoryObstacle(dataDirectoryAt(dataDirectory), replicaDirectory)
  if (obstacle)
    return [degraded('replica-dir', `${replicaDirectory ?? 'not set'}: ${obstacle}`, 'the setting is not in effect')]
  return replicaDirectory ? [ok('replica-dir', replicaDirectory)] : []
}

function checkNetwork({ storageNetwork }: Options): RequirementResult[] {
  if (storageNetwork === undefined) return []
  const address = ownAddressIn(storageNetwork, networkInterfaces())
  if (address) return [ok('storage-network', `${address} in ${storageNetwork}`)]
  return [
    degraded('storage-network', `no working interface in ${storageNetwork}`, 'volumes are not replicated in this site'),
  ]
}

async function checkClasses(): Promise<RequirementResult> {
  const obstacle = (await imageObstacle('ext4')) ?? (await mirrorObstacle())
  if (!obstacle) return ok('volumes', 'classes skein-protected, copied and mirrored')
  const cost = 'this node holds no new replicated volumes, so PVCs may wait unless they name the class local-path'
  return degraded('volumes', obstacle, cost)
}
