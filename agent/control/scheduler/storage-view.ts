import { replicatedVolumes } from '../../../api/object/volume-kind.ts'
import {
  csidrivers,
  csinodes,
  csistoragecapacities,
  persistentvolumeclaims,
  persistentvolumes,
  storageclasses,
} from '../../../api/schema/generated/resources.ts'
import type { Informers } from '../controller-runtime/informers.ts'
import { keyFor } from '../object/meta.ts'
import type { StorageView } from './framework/snapshot.ts'

/** What the view is made of. */
export const storageResources = [
  persistentvolumeclaims,
  persistentvolumes,
  storageclasses,
  csinodes,
  csidrivers,
  csistoragecapacities,
]

export function storageView(informers: Informers): StorageView {
  return {
    claim: (namespace, name) => informers.of(persistentvolumeclaims).get(keyFor(namespace, name)),
    volume: (name) => informers.of(persistentvolumes).get(name),
    volumes: () => informers.of(persistentvolumes).list(),
    storageClass: (name) => informers.of(storageclasses).get(name),
    replicated: (name) => informers.ifStarted(replicatedVolumes)?.get(name),
    csiNode: (name) => informers.of(csinodes).get(name),
    isWaitedFor: (driver) => informers.of(csidrivers).get(driver)?.spec.preventPodSchedulingIfMissing ?? false,
    capacities({ provisioner, metadata }) {
      if (!informers.of(csidrivers).get(provisioner)?.spec.storageCapacity) return undefined
      return informers
        .of(csistoragecapacities)
        .list()
        .filter(({ storageClassName }) => storageClassName === metadata!.name)
    },
  }
}
