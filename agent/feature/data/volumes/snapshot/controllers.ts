import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { whenServed } from '../../../../control/controller-runtime/built-in-crd.ts'
import type { ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import { Controller } from '../../../../control/controller-runtime/controller.ts'
import { siteVolumeContext } from '../../../../control/volume-state/client.ts'
import { snapshotClasses, snapshotContents, volumeSnapshots } from './kinds.ts'

const kinds = [volumeSnapshots, snapshotContents, snapshotClasses, replicatedVolumes]

export const controllers: ControllerFactory[] = [
  whenServed(kinds, async (context) => {
    const { bindingController } = await import('./binding-controller.ts')
    return new Controller(context, bindingController(context))
  }),
  whenServed(kinds, async (context) => {
    const { contentController } = await import('./content-controller.ts')
    return new Controller(siteVolumeContext(context), contentController(context))
  }),
]
