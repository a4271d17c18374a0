import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { namespaces, storageclasses } from '../../../../../api/schema/generated/resources.ts'
import type { ControlContext, Runnable } from '../../../../control/controller-runtime/context.ts'
import {
  Controller,
  type ControllerDefinition,
  reads,
  type Watch,
  watch,
} from '../../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { volumeFailoverController } from '../../../../control/object/failed-over.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { siteVolumeContext } from '../../../../control/volume-state/client.ts'
import type { HolderReports } from '../holder/report.ts'
import { clearSingleServerMark } from '../site/default-protection.ts'
import { acknowledgementWatch, forgetAcknowledgedLosses } from './acknowledged-losses.ts'
import { withFailoverKind } from './classes.ts'
import { expand } from './expansion.ts'
import { reconcileFailover } from './failover.ts'
import { groupWatches } from './failover-group.ts'
import { reconcilePlacement } from './placement.ts'
import { provisioner } from './provisioner.ts'
import { reclaim } from './reclaim.ts'
import { shareVolume, supportWatch } from './sharing.ts'
import { VolumeView } from './volume-view.ts'

type Step = (view: VolumeView, volume: ReplicatedVolume, writer: Writer) => Promise<number | undefined>

async function decideFailoverKind(view: VolumeView, volume: ReplicatedVolume, writer: Writer): Promise<undefined> {
  const name = view.persistentVolumeOf(volume)?.spec?.storageClassName
  const storageClass = view.context.informers.of(storageclasses).get(name ?? '')
  const decided = storageClass && withFailoverKind(volume, storageClass)
  // A primary of release 0.6.0 would add DRBD.
  if (decided && (view.isUpgraded() || !decided.spec.prefersMirror)) await writer.update(replicatedVolumes, decided)
}

/** They are separate, so that a failover never waits behind a request to a slow node about something else. */
export function createControllers(
  shared: ControlContext,
  holderReports: HolderReports,
  isUpgraded: () => boolean = () => true,
): Runnable {
  const context = siteVolumeContext(shared)
  const view = new VolumeView(context, holderReports, isUpgraded)
  const perVolume = (name: string, concurrency: number, step: Step, more: Watch[] = []): ControllerDefinition => ({
    name,
    concurrency,
    watches: [...view.watches(), reads(namespaces), ...more],
    async reconcile(key, writer) {
      const volume = view.volumes.get(key)
      return volume && view.canDecide(volume) ? step(view, volume, writer) : undefined
    },
  })
  const controllers = [
    // One at a time, because two volumes must not be given the same room.
    perVolume('volume-placement', 1, reconcilePlacement),
    perVolume(volumeFailoverController, 16, reconcileFailover, groupWatches(view)),
    ...(context.branch
      ? []
      : [
          provisioner(view),
          // One at a time, because two volumes must not get the same slot.
          perVolume('volume-sharing', 1, shareVolume, [supportWatch(view)]),
          perVolume('volume-policy', 1, decideFailoverKind, [
            watch(storageclasses, () => view.volumes.list().map(nameOf)),
          ]),
          perVolume('volume-expansion', 1, expand),
          perVolume('volume-single-server', 1, (_, volume) => clearSingleServerMark(context, volume)),
          perVolume('volume-reclaim', 4, reclaim),
          perVolume('volume-loss', 1, forgetAcknowledgedLosses, [acknowledgementWatch(view)]),
        ]),
  ].map((definition) => new Controller(context, definition))
  return {
    name: 'volumes',
    start: async () => void (await Promise.all(controllers.map((controller) => controller.start()))),
    stop: async () => void (await Promise.all(controllers.map((controller) => controller.stop()))),
  }
}
