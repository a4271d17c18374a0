/** Makes skein-protected the default StorageClass when a site first has two servers. */
import { isWorkerDisabled } from '../../../../../api/object/capabilities.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { protectedClassName } from '../../../../../api/object/volume-kind.ts'
import { nodes, storageclasses } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../../../control/controller-runtime/controller.ts'
import { withMetadata } from '../../../../control/object/meta.ts'
import { arePartners, modeOfClass } from '../../../../control/object/replicated-volume.ts'
import { defaultClass, defaultClassAnnotation } from '../../../../control/object/volume-match.ts'

/** On the class local-path. The default moves only once, so an administrator can choose local-path again. */
const formerDefaultAnnotation = 'skein.local/former-default'
/** The confirmation of an upgrade has no event. */
const confirmationCheckMs = 1000

const annotated = (one: StorageClass, annotations: Record<string, string>): StorageClass =>
  withMetadata(one, { annotations: { ...one.metadata?.annotations, ...annotations } })

export function defaultClassMover({ informers }: ControlContext, isUpgraded: () => boolean): ControllerDefinition {
  const keys = (): string[] => [protectedClassName]
  const updated = (previous: Node, node: Node): string[] =>
    siteOf(previous) === siteOf(node) && isWorkerDisabled(previous) === isWorkerDisabled(node) ? [] : keys()
  return {
    name: 'volume-default-class',
    watches: [watch(storageclasses, keys), { ref: nodes, added: keys, updated, deleted: () => [] }],
    async reconcile(_, writer) {
      const [classes, all] = [informers.of(storageclasses), informers.of(nodes).list()]
      const [folders, mirrors] = [classes.get('local-path'), classes.get(protectedClassName)]
      if (!folders || !mirrors || !modeOfClass(mirrors) || !defaultClass([folders])) return undefined
      const others = classes.list().filter((one) => one !== folders && one !== mirrors)
      // In each of these cases, an administrator has chosen the default.
      if (folders.metadata?.annotations?.[formerDefaultAnnotation] || folders.parameters || defaultClass(others))
        return undefined
      if (!all.some((node) => all.some((other) => arePartners(node, other)))) return undefined
      if (!isUpgraded()) return confirmationCheckMs
      await writer.update(storageclasses, annotated(mirrors, { [defaultClassAnnotation]: 'true' }))
      await writer.update(
        storageclasses,
        annotated(folders, { [defaultClassAnnotation]: 'false', [formerDefaultAnnotation]: 'true' }),
      )
      return undefined
    },
  }
}
