import { isReason } from '../../../../api/object/api-error.ts'
import { customresourcedefinitions } from '../../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import { nextBackoffMs } from '../../../../mesh/clock/backoff.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import type { ControllerDefinition } from '../../controller-runtime/controller.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { isEquivalent } from '../../object/equal.ts'
import { type ApiObject, hasFinalizer, isDeleting, nameOf, withoutFinalizer } from '../../object/meta.ts'
import { customResource } from '../../object/resources.ts'
import { crdStatus, withCondition } from './status.ts'

const cleanup = 'customresourcecleanup.apiextensions.k8s.io'
/** Deletions under way at once. */
const concurrency = 16
const firstWaitMs = 50
const maxWaitMs = 5000

/**
 * Accepts the names of CRDs, marks them Established, and deletes their custom resources before the CRD itself.
 * Source: pkg/controller/{status,establish,finalizer} of k8s.io/apiextensions-apiserver.
 */
export function customResourceDefinitionController(context: ControlContext): ControllerDefinition {
  const definitions = context.informers.of(customresourcedefinitions)
  const waits = new Map<string, number>()
  /** A name that one CRD releases becomes available to the others in its group. */
  const ofGroup = ({ spec }: CustomResourceDefinition) =>
    context.informers
      .crdOutlines()
      .filter((other) => other.spec.group === spec.group)
      .map(nameOf)
  return {
    name: 'custom-resource-definition-controller',
    watches: [
      {
        ref: customresourcedefinitions,
        added: (definition) => [nameOf(definition)],
        updated(before, now) {
          const names = (of: unknown) => (of as CustomResourceDefinition).status?.acceptedNames
          const isSame = isEquivalent(names(before), names(now))
          return isSame ? [nameOf(now)] : [nameOf(now), ...ofGroup(now as CustomResourceDefinition)]
        },
        deleted: (definition) => ofGroup(definition as CustomResourceDefinition),
      },
    ],
    // Two CRDs that want the same name must not be processed concurrently.
    concurrency: 1,
    async reconcile(key, writer) {
      const definition = definitions.get(key)
      if (!definition) return undefined
      if (isDeleting(definition)) {
        if (!hasFinalizer(definition, cleanup)) return undefined
        const isEmpty = await endInstances(context, definition)
        const waitMs = nextBackoffMs({ firstMs: firstWaitMs, maxMs: maxWaitMs }, waits.get(key))
        if (isEmpty) waits.delete(key)
        else waits.set(key, waitMs)
        if (isEmpty) await writer.update(customresourcedefinitions, withoutFinalizer(definition, cleanup))
        else await tell(definition, writer, context.clock.nowMs())
        return isEmpty ? undefined : waitMs
      }
      const status = crdStatus(definition, context.informers.crdOutlines(), context.clock.nowMs())
      if (!isEquivalent(status, definition.status)) {
        await writer.updateStatus(customresourcedefinitions, { ...definition, status })
      }
      return undefined
    },
  }
}

async function tell(definition: CustomResourceDefinition, writer: Writer, nowMs: number): Promise<void> {
  const words = { reason: 'InstanceDeletionInProgress', message: 'CustomResource deletion is in progress' }
  const status = withCondition(definition.status!, { type: 'Terminating', status: 'True', ...words }, nowMs)
  if (isEquivalent(status, definition.status)) return
  await writer.updateStatus(customresourcedefinitions, { ...definition, status })
}

/** Deletes all custom resources of the CRD; true when none remain. */
async function endInstances({ client }: ControlContext, definition: CustomResourceDefinition): Promise<boolean> {
  const ref = customResource(definition)
  if (!ref) return true
  try {
    const { items } = await client.resource(ref).list()
    const open = (items as ApiObject[]).filter((object) => !isDeleting(object))
    while (open.length > 0) {
      await Promise.all(
        open.splice(0, concurrency).map(async ({ metadata }) => {
          const { namespace, name = '', uid } = metadata ?? {}
          try {
            await client.resource(ref, namespace).delete(name, { preconditions: { uid } })
          } catch (error) {
            if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
          }
        }),
      )
    }
    return (await client.resource(ref).list()).items.length === 0
  } catch (error) {
    // This node does not serve the resource yet, or no longer.
    if (isReason(error, 'NotFound')) return false
    throw error
  }
}
