import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { volumeSupportOf } from '../../../../control/object/replicated-volume.ts'
import type { Peers } from '../../../../framework/peer-rpc.ts'
import type { HolderNeeds } from '../holder/needs.ts'
import { StorageNetwork, storagePort } from '../storage-network/storage-network.ts'

export function startStorageNetwork(
  { assignment: { nodeName }, options, networkAccess }: HolderNeeds,
  peers: Peers,
  nodeOf: (name: string) => KubernetesObject | undefined,
): StorageNetwork {
  return new StorageNetwork({
    nodeName,
    peers,
    settingOf: (name) =>
      name === nodeName ? options.storageNetwork : volumeSupportOf((nodeOf(name) ?? {}) as Node).storageNetwork,
    siteOf: (name) => siteOf(nodeOf(name)),
    admit: (destination) => networkAccess.admit('storage', [{ destination, protocol: 'tcp', port: storagePort }]),
  })
}
