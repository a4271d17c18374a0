import { ignoreNotFound, isReason } from '../../../../api/object/api-error.ts'
import {
  customresourcedefinitions,
  namespaces as namespacesRef,
  pods as podsRef,
} from '../../../../api/schema/generated/resources.ts'
import type { Namespace } from '../../../../api/schema/generated/types/core-v1.ts'
import { nextBackoffMs } from '../../../../mesh/clock/backoff.ts'
import type { ClusterAuthority } from '../../controller-runtime/cluster-authority.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads, watch } from '../../controller-runtime/controller.ts'
import { messageOf, type Writer } from '../../controller-runtime/writer.ts'
import { isEquivalent } from '../../object/equal.ts'
import { type ApiObject, isDeleting, nameOf, namespaceOf, uidOf } from '../../object/meta.ts'
import { customResource, deletableResources, type NamespaceContent } from '../../object/resources.ts'
import type { ResourceRef } from '../../object/types.ts'
import { isEmpty, namespaceConditions, undeleted } from './content.ts'

const contentFinalizer = 'kubernetes'
/** How often a namespace that is not empty yet is looked at. */
const firstWaitMs = 100
const maxWaitMs = 5000
/** Deletions under way at once. */
const concurrency = 16

/**
 * Deletes a terminating namespace's content. Pods go first, because the objects that they use and the policies that
 * protect them must outlive them.
 * Source: k8s.io/kubernetes/pkg/controller/namespace/deletion/namespaced_resources_deleter.go.
 */
export function namespaceController(
  context: ControlContext,
  authority?: Pick<ClusterAuthority, 'clearNamespace'>,
): ControllerDefinition {
  const namespaces = context.informers.of(namespacesRef)
  const builtIn = deletableResources().filter(({ namespaced }) => namespaced)
  const waits = new Map<string, number>()
  const isGoing = (name: string) => {
    const namespace = namespaces.get(name)
    return namespace !== undefined && isDeleting(namespace)
  }
  return {
    name: 'namespace-controller',
    watches: [
      watch(namespacesRef, (namespace: Namespace) => [nameOf(namespace)]),
      reads(customresourcedefinitions),
      {
        ref: podsRef,
        added: () => [],
        updated: () => [],
        deleted: (pod) => [namespaceOf(pod)].filter(isGoing),
      },
    ],
    async reconcile(key, writer) {
      const namespace = namespaces.get(key)
      if (!namespace || !isDeleting(namespace)) {
        waits.delete(key)
        return undefined
      }
      if (!namespace.spec?.finalizers?.includes(contentFinalizer)) return undefined
      const custom = context.informers
        .crdOutlines()
        .map(customResource)
        .filter((ref) => ref?.namespaced === true)
      const refs = [...builtIn, ...custom] as ResourceRef[]
      let emptied = await empty(context, [podsRef], namespace, writer)
      if (emptied && isEmpty(emptied.left)) emptied = await empty(context, refs, namespace, writer)
      if (emptied === undefined) return undefined
      let { failure, left } = emptied
      // A server that cannot be asked may have something: nobody would find it once the namespace is gone.
      const others = isEmpty(left) ? await authority?.clearNamespace(key) : undefined
      const unknown = others?.unknown ?? []
      left = [...left, ...(others?.left ?? [])]
      if (isEmpty(left) && unknown.length === 0) {
        waits.delete(key)
        await finalize(context, namespace)
        return undefined
      }
      const conditions = namespaceConditions(namespace, left, failure, context.clock.nowMs(), unknown)
      if (!isEquivalent(conditions, namespace.status?.conditions)) {
        await writer.updateStatus(namespacesRef, { ...namespace, status: { ...namespace.status, conditions } })
      }
      const waitMs = nextBackoffMs({ firstMs: firstWaitMs, maxMs: maxWaitMs }, waits.get(key))
      waits.set(key, waitMs)
      return waitMs
    },
  }
}

/** Deletes what is there of these resources. Undefined when the namespace is gone, and the informer has not shown that yet. */
async function empty(
  context: ControlContext,
  refs: readonly ResourceRef[],
  namespace: Namespace,
  writer: Writer,
): Promise<{ failure: string | undefined; left: NamespaceContent } | undefined> {
  const content = await contentOf(context, refs, nameOf(namespace))
  // Checked after the listing: the content may belong to a new namespace of the same name, as after a restore.
  if (!(await isPresent(context, namespace))) return undefined
  const failure = await deleteAll(content, writer)
  return { failure, left: await contentOf(context, refs, nameOf(namespace)) }
}

/** In the state of this node, from which the content is read too. */
async function isPresent({ client }: ControlContext, namespace: Namespace): Promise<boolean> {
  const query = { resourceVersion: '0', fieldSelector: `metadata.name=${nameOf(namespace)}` }
  return (await client.resource(namespacesRef).list(query)).items.some((one) => uidOf(one) === uidOf(namespace))
}

/**
 * Read from what this node has: nothing can be created in the namespace after the revision that marked it as deleted,
 * and that one is here.
 */
async function contentOf(
  { client }: ControlContext,
  refs: readonly ResourceRef[],
  namespace: string,
): Promise<NamespaceContent> {
  return await Promise.all(
    refs.map(async (ref) => {
      try {
        const { items } = await client.resource(ref, namespace).list({ resourceVersion: '0' })
        return { ref, objects: items as ApiObject[] }
      } catch (error) {
        // The custom resource was taken away with all of its objects.
        if (isReason(error, 'NotFound')) return { ref, objects: [] }
        throw error
      }
    }),
  )
}

/** What went wrong, with the first failure of each kind. Source: status_condition_utils.go, makeDeleteContentCondition. */
async function deleteAll(content: NamespaceContent, writer: Writer): Promise<string | undefined> {
  const todo = undeleted(content)
  const failures = new Map<ResourceRef, string>()
  const work = async () => {
    for (let next = todo.pop(); next; next = todo.pop()) {
      try {
        await writer.delete(next.ref, next.object, { propagationPolicy: 'Background' })
      } catch (error) {
        if (!failures.has(next.ref)) failures.set(next.ref, messageOf(error))
      }
    }
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  if (failures.size === 0) return undefined
  return `Failed to delete all resource types, ${failures.size} remaining: ${[...failures.values()].sort().join(', ')}`
}

async function finalize({ client }: ControlContext, namespace: Namespace): Promise<void> {
  const finalizers = namespace.spec?.finalizers?.filter((name) => name !== contentFinalizer)
  const { resourceVersion: _, ...metadata } = namespace.metadata ?? {}
  const body: Namespace = { ...namespace, metadata, spec: { ...namespace.spec, finalizers } }
  await client.resource(namespacesRef).createSubresource(nameOf(namespace), 'finalize', body).catch(ignoreNotFound)
}
