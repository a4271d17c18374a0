/** CRDs that belong to Skein's own features, and controllers that wait for them. */

import { isAutonomous } from '../../../api/object/site.ts'
import { customresourcedefinitions, namespaces } from '../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import { nameOf } from '../object/meta.ts'
import type { ResourceRef } from '../object/types.ts'
import type { ControlContext, ControllerFactory, Runnable } from './context.ts'
import { Controller, watch, watchMetadata } from './controller.ts'
import type { Writer } from './writer.ts'

const revisionAnnotation = 'skein.local/crd-revision'

export const crdNameOf = ({ resource, group }: ResourceRef): string => `${resource}.${group}`

export function isBuiltIn(crd: Pick<CustomResourceDefinition, 'metadata'> | undefined): boolean {
  return crd?.metadata?.annotations?.[revisionAnnotation] !== undefined
}

export function isEstablished(crd: CustomResourceDefinition | undefined): boolean {
  return crd?.status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True') === true
}

/**
 * Creates the CRD, also after it was deleted. A CRD raises the feature level, so a cluster below that level gets it only
 * once it has another CRD or an autonomous namespace.
 *
 * @param revision Increase it with each change of the CRD. A leader never replaces a later release's CRD.
 * @param isShared Another project defines this kind too. A CRD that Skein did not create is left alone.
 */
export function installCrd(crd: CustomResourceDefinition, revision: number, isShared = false): ControllerFactory {
  const name = nameOf(crd)
  return (context) => {
    const crds = context.informers.of(customresourcedefinitions)
    const isAllowed = (): boolean =>
      (context.allowsCustomObjects?.() ?? true) || context.informers.of(namespaces).list().some(isAutonomous)
    return new Controller(context, {
      name: `${crd.spec.names.plural}-crd-installer`,
      initial: [name],
      watches: [
        watchMetadata(customresourcedefinitions, () => [name]),
        watch(namespaces, (namespace) => (isAutonomous(namespace) ? [name] : [])),
      ],
      async reconcile(_, writer) {
        const stored = crds.get(name)
        if (isShared && stored && !isBuiltIn(stored)) return undefined
        if (stored || isAllowed()) await writeCrd(writer, stored, crd, revision)
        return undefined
      },
    })
  }
}

/** Creates the CRD, or updates one of an earlier revision. */
export async function writeCrd(
  writer: Writer,
  stored: CustomResourceDefinition | undefined,
  crd: CustomResourceDefinition,
  revision: number,
): Promise<void> {
  if (Number(stored?.metadata?.annotations?.[revisionAnnotation]) >= revision) return
  const before = (stored ?? crd).metadata
  const metadata = { ...before, annotations: { ...before?.annotations, [revisionAnnotation]: String(revision) } }
  const wanted = structuredClone({ ...(stored ?? crd), metadata, spec: crd.spec })
  if (stored) await writer.update(customresourcedefinitions, wanted)
  else await writer.create(customresourcedefinitions, wanted)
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
