/** All that the leader runs until a cluster uses replicated volumes. */

import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import {
  customresourcedefinitions,
  persistentvolumeclaims,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nextBackoffMs } from '../../../../../mesh/clock/backoff.ts'
import { crdNameOf, whenServed } from '../../../../control/controller-runtime/built-in-crd.ts'
import type { ControlContext, ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import {
  Controller,
  type ControllerDefinition,
  watch,
  watchMetadata,
} from '../../../../control/controller-runtime/controller.ts'
import { writeCrds } from '../../../../control/controller-runtime/crd-installer.ts'
import { isDeleting, nameOf, uidOf } from '../../../../control/object/meta.ts'
import { modeOfClass } from '../../../../control/object/replicated-volume.ts'
import { classOf } from '../../../../control/object/volume-match.ts'
import { builtInClasses } from './classes.ts'
import { volumeCrds } from './settings.ts'
import type { VolumeServices } from './volume-view.ts'

/** On a StorageClass: prepares the cluster as a first PVC of the class would. For commands that create a Volume themselves. */
export const inUseAnnotation = 'skein.local/in-use'

const upgradeCheckMs = 10_000
/** Below the hour for which events are kept, so that a waiting PVC always has one. */
const eventBackoff = { firstMs: 60_000, maxMs: 1800_000 }

export function volumeControllers(services: VolumeServices): ControllerFactory[] {
  return [
    (context) => new Controller(context, installer(context, services)),
    whenServed([replicatedVolumes], async (context) =>
      (await import('./controllers.ts')).createControllers(context, services),
    ),
  ]
}

function installer({ client, informers, clock }: ControlContext, { raiseLevel }: VolumeServices): ControllerDefinition {
  const crdName = crdNameOf(replicatedVolumes)
  const classes = informers.of(storageclasses)
  const isWaiting = (claim: PersistentVolumeClaim): boolean =>
    !claim.spec?.volumeName && !isDeleting(claim) && modeOfClass(classes.get(classOf(claim))) !== undefined
  /** The last event of each waiting object, by its UID. */
  let reported = new Map<string, { message: string; atMs: number; delayMs: number }>()
  return {
    name: 'volume-installer',
    // Only once for each leader, so that an administrator can delete a class and create it with other parameters.
    initial: ['classes'],
    watches: [
      watch(persistentvolumeclaims, (claim) => (isWaiting(claim) ? [crdName] : [])),
      watch(storageclasses, () => [crdName]),
      watchMetadata(customresourcedefinitions, (crd) => (nameOf(crd) === crdName ? [crdName] : [])),
    ],
    async reconcile(key, writer) {
      if (key === 'classes') {
        for (const one of builtInClasses)
          if (!classes.get(nameOf(one))) await writer.create(storageclasses, structuredClone(one))
        return undefined
      }
      const stored = informers.of(customresourcedefinitions).get(crdName)
      const waiting = [
        ...informers.of(persistentvolumeclaims).list().filter(isWaiting),
        ...classes.list().filter(({ metadata }) => metadata?.annotations?.[inUseAnnotation]),
      ]
      if (!stored && waiting.length === 0) return undefined
      const message = await raiseLevel()
      if (message) {
        const [earlier, atMs] = [reported, clock.nowMs()]
        reported = new Map()
        for (const object of waiting) {
          let last = earlier.get(uidOf(object))
          if (last?.message !== message || atMs >= last.atMs + last.delayMs) {
            writer.event(object, 'Warning', 'ProvisioningFailed', message)
            last = { message, atMs, delayMs: nextBackoffMs(eventBackoff, last?.delayMs) }
          }
          reported.set(uidOf(object), last)
        }
        return upgradeCheckMs
      }
      await writeCrds(client, volumeCrds)
      return undefined
    },
  }
}
