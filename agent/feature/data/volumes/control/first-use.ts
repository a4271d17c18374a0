/** All that the leader runs until a cluster uses replicated volumes. */

import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import {
  customresourcedefinitions,
  persistentvolumeclaims,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import { crdNameOf, whenServed } from '../../../../control/controller-runtime/built-in-crd.ts'
import type { ControlContext, ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import {
  Controller,
  type ControllerDefinition,
  watch,
  watchMetadata,
} from '../../../../control/controller-runtime/controller.ts'
import { writeCrds } from '../../../../control/controller-runtime/crd-installer.ts'
import { isDeleting, nameOf } from '../../../../control/object/meta.ts'
import { modeOfClass } from '../../../../control/object/replicated-volume.ts'
import { classOf } from '../../../../control/object/volume-match.ts'
import type { HolderReports } from '../holder/report.ts'
import { builtInClasses } from './classes.ts'
import { defaultClassMover } from './default-class.ts'
import { volumeCrds } from './settings.ts'

/** On a StorageClass: prepares the cluster as a first PVC of the class would. For commands that create a Volume themselves. */
export const inUseAnnotation = 'skein.local/in-use'

export function volumeControllers(holderReports: HolderReports, isUpgraded = (): boolean => true): ControllerFactory[] {
  return [
    (context) => new Controller(context, installer(context)),
    (context) => new Controller(context, defaultClassMover(context, isUpgraded)),
    whenServed([replicatedVolumes], async (context) =>
      (await import('./controllers.ts')).createControllers(context, holderReports, isUpgraded),
    ),
  ]
}

function installer({ client, informers }: ControlContext): ControllerDefinition {
  const crdName = crdNameOf(replicatedVolumes)
  const classes = informers.of(storageclasses)
  const isWaiting = (claim: PersistentVolumeClaim): boolean =>
    !claim.spec?.volumeName && !isDeleting(claim) && modeOfClass(classes.get(classOf(claim))) !== undefined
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
      const isUsed =
        informers.of(persistentvolumeclaims).list().some(isWaiting) ||
        classes.list().some(({ metadata }) => metadata?.annotations?.[inUseAnnotation])
      if (stored || isUsed) await writeCrds(client, volumeCrds)
      return undefined
    },
  }
}
