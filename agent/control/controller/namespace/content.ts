import { timestamp } from '../../../../api/object/time.ts'
import type { Namespace, NamespaceCondition } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ApiObject, isDeleting } from '../../object/meta.ts'
import type { NamespaceContent } from '../../object/resources.ts'
import type { ResourceRef } from '../../object/types.ts'

/** The objects whose deletion has not been requested yet. */
export function undeleted(content: NamespaceContent): { ref: ResourceRef; object: ApiObject }[] {
  return content.flatMap(({ ref, objects }) =>
    objects.filter((object) => !isDeleting(object)).map((object) => ({ ref, object })),
  )
}

export function isEmpty(content: NamespaceContent): boolean {
  return content.every(({ objects }) => objects.length === 0)
}

/**
 * The conditions of a namespace that is being deleted.
 * Source: pkg/controller/namespace/deletion/status_condition_utils.go.
 */
export function namespaceConditions(
  namespace: Namespace,
  content: NamespaceContent,
  failure: string | undefined,
  nowMs: number,
  unknown: readonly string[] = [],
): NamespaceCondition[] {
  const left = content.filter(({ objects }) => objects.length > 0)
  const remaining = left
    .map(({ ref, objects }) => `${nameWithGroup(ref)} has ${objects.length} resource instances`)
    .sort()
    .join(', ')
  const finalizers = countFinalizers(left)
  const says: [type: string, status: string, reason: string, message: string][] = [
    unknown.length === 0
      ? ['NamespaceDeletionDiscoveryFailure', 'False', 'ResourcesDiscovered', 'All resources successfully discovered']
      : ['NamespaceDeletionDiscoveryFailure', 'True', 'DiscoveryFailed', undiscovered(unknown)],
    [
      'NamespaceDeletionGroupVersionParsingFailure',
      'False',
      'ParsedGroupVersions',
      'All legacy kube types successfully parsed',
    ],
    failure === undefined
      ? [
          'NamespaceDeletionContentFailure',
          'False',
          'ContentDeleted',
          'All content successfully deleted, may be waiting on finalization',
        ]
      : ['NamespaceDeletionContentFailure', 'True', 'ContentDeletionFailed', failure],
    remaining === ''
      ? ['NamespaceContentRemaining', 'False', 'ContentRemoved', 'All content successfully removed']
      : ['NamespaceContentRemaining', 'True', 'SomeResourcesRemain', `Some resources are remaining: ${remaining}`],
    finalizers === ''
      ? [
          'NamespaceFinalizersRemaining',
          'False',
          'ContentHasNoFinalizers',
          'All content-preserving finalizers finished',
        ]
      : [
          'NamespaceFinalizersRemaining',
          'True',
          'SomeFinalizersRemain',
          `Some content in the namespace has finalizers remaining: ${finalizers}`,
        ],
  ]
  return says.map(([type, status, reason, message]) => {
    const previous = namespace.status?.conditions?.find((condition) => condition.type === type)
    const isSame = previous?.status === status
    const lastTransitionTime = isSame ? previous.lastTransitionTime : timestamp(nowMs)
    return { type, status, reason, message, lastTransitionTime }
  })
}

function undiscovered(groupVersions: readonly string[]): string {
  const stale = groupVersions.map((one) => `${one}: stale GroupVersion discovery: ${one}`).join(', ')
  const why = `unable to retrieve the complete list of server APIs: ${stale}`
  return `Discovery failed for some groups, ${groupVersions.length} failing: ${why}`
}

function nameWithGroup({ resource, group }: ResourceRef): string {
  return group === '' ? `${resource}.` : `${resource}.${group}`
}

function countFinalizers(content: NamespaceContent): string {
  const counts = new Map<string, number>()
  for (const { objects } of content) {
    for (const { metadata } of objects) {
      for (const name of metadata?.finalizers ?? []) counts.set(name, (counts.get(name) ?? 0) + 1)
    }
  }
  return [...counts]
    .map(([name, count]) => `${name} in ${count} resource instances`)
    .sort()
    .join(', ')
}
