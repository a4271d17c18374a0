import { readdirSync } from 'node:fs'
import { networkInterfaces, release } from 'node:os'
import type { Role } from '../../../../../mesh/link/links.ts'
import { degraded, ok } from '../../../../framework/command/check-result.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import type { RequirementResult } from '../../../../framework/feature.ts'
import type { HolderNeeds } from '../holder/needs.ts'
import { imageObstacle } from '../image/host-support.ts'
import { drbdVersion, mirrorObstacle, textOf } from '../mirror/host.ts'
import { hasNfsClient } from '../sharing/host.ts'
import { ownAddressIn } from '../storage-network/address.ts'
import { drbdPackage } from './drbd-package.ts'
import { replicaDirectoryObstacle } from './replica-directory.ts'

type Options = HolderNeeds['options'] & { dataDirectory: string }

export async function checkHost(role: Role, options: object): Promise<RequirementResult[]> {
  if (role === 'edge') return [ok('volumes', 'an edge node holds no volumes of the classes copied and mirrored')]
  return [
    ...(await checkClasses()),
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

async function checkClasses(): Promise<RequirementResult[]> {
  const obstacle = await imageObstacle()
  if (obstacle) return [degraded('volumes', obstacle, 'this node holds no volumes of the classes copied and mirrored')]
  const name = drbdPackage({ osRelease: textOf('/etc/os-release'), kernel: release() })
  const noMirrors = await mirrorObstacle()
  if (noMirrors) {
    const cost = `protected volumes lose their last writes in a failover${remedyFor(await drbdVersion(), name)}`
    return [degraded('volumes', `class copied, but not mirrored: ${noMirrors}`, cost)]
  }
  if (name && lacksMetapackage(name))
    return [
      degraded(
        'volumes',
        'DRBD is installed only for the running kernel',
        `mirrored volumes stop at the next kernel update: run apt install ${name}`,
      ),
    ]
  return [ok('volumes', 'classes copied and mirrored')]
}

function remedyFor(version: string | undefined, name: string | undefined): string {
  if (version?.startsWith('8.4.')) return ''
  if (version) return ': remove the package drbd-dkms if it is installed, or boot a kernel that has DRBD 8.4'
  return name ? `: run apt install ${name}, and reboot` : ': boot a kernel that has DRBD 8.4 (CONFIG_BLK_DEV_DRBD)'
}

const packageLists = '/var/lib/dpkg/info'

/** Ubuntu's own guide installs the extra modules of one kernel version. A variant such as `NAME-lts-24.04` counts as NAME. */
function lacksMetapackage(name: string): boolean {
  const isExtra = textOf(`${packageLists}/linux-modules-extra-${release()}.list`).includes('/drbd.ko')
  return isExtra && !readdirSync(packageLists).some((file) => file.startsWith(name))
}
