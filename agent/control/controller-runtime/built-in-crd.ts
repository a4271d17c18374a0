/** CRDs that belong to Skein's own features, and controllers that wait for them. */

import { customresourcedefinitions } from '../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import type { ResourceRef } from '../object/types.ts'
import type { ControlContext, ControllerFactory, Runnable } from './context.ts'

export const revisionAnnotation = 'skein.local/crd-revision'

export const crdNameOf = ({ resource, group }: ResourceRef): string => `${resource}.${group}`

export function isBuiltIn(crd: Pick<CustomResourceDefinition, 'metadata'> | undefined): boolean {
  return crd?.metadata?.annotations?.[revisionAnnotation] !== undefined
}

export function isEstablished(crd: CustomResourceDefinition | undefined): boolean {
  return crd?.status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True') === true
}

/** Creates and starts a controller once these custom resources are served. The leader's readiness does not wait for it. */
export function whenServed(
  refs: readonly ResourceRef[],
  create: (context: ControlContext) => Runnable | Promise<Runnable>,
): ControllerFactory {
  const names = refs.map(crdNameOf)
  return (context) => {
    const crds = context.informers.of(customresourcedefinitions)
    let creating: Promise<unknown> | undefined
    let controller: Runnable | undefined
    let isStopped = false
    const failed = (error: unknown): void => {
      if (!isStopped) context.log.error('a controller failed to start', { loop: names.join(), error: String(error) })
    }
    const run = async (): Promise<void> => {
      controller = await create(context)
      // `create` may have started informers after the leader stopped the others.
      if (isStopped) context.informers.stop()
      else controller.start().catch(failed)
    }
    const check = (): void => {
      if (!creating && !isStopped && names.every((name) => isEstablished(crds.get(name))))
        creating = run().catch(failed)
    }
    return {
      name: names.join(),
      start: async () => crds.addHandler({ metadataOnly: true, added: check, updated: check }),
      async stop() {
        isStopped = true
        await creating
        await controller?.stop()
      },
    }
  }
}
