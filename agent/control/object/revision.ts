import { isEqualJson } from '../../../api/object/json-value.ts'
import { exactNumber, parseExactJson } from '../../../api/object/long-number.ts'
import type { ControllerRevision } from '../../../api/schema/generated/types/apps-v1.ts'
import type { PodTemplateSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { canonicalJson } from './equal.ts'
import { templateHash } from './hash.ts'
import { type ApiObject, byCreation, controllerReference, nameOf, namespaceOf } from './meta.ts'
import type { ResourceRef } from './types.ts'

/** Label of pods with the name (StatefulSet) or hash (DaemonSet) of the revision they were made of. */
export const revisionHashLabel = 'controller-revision-hash'
/** Label of revisions. Those of a DaemonSet have that of its pods beside it. */
const hashLabel = 'controller.kubernetes.io/hash'

/**
 * What a ControllerRevision remembers: a patch that puts the template back, as `kubectl rollout undo` applies it. Clients
 * compare its bytes with those that Go makes of the template, in which keys are sorted.
 * Source: pkg/controller/statefulset/stateful_set_utils.go, getPatch.
 */
function revisionData(template: PodTemplateSpec): Record<string, unknown> {
  const patch = { spec: { template: { ...template, $patch: 'replace' } } }
  return parseExactJson(canonicalJson(patch)) as Record<string, unknown>
}

/** The template that a revision remembers. */
export function templateOf(revision: ControllerRevision): PodTemplateSpec {
  const { spec } = (revision.data ?? {}) as { spec?: { template?: Record<string, unknown> } }
  const { $patch: _, ...template } = spec?.template ?? {}
  return template as unknown as PodTemplateSpec
}

/** Has 64 bits, of which a number that is no LongNumber holds 53. */
function numberOf({ revision }: ControllerRevision): bigint {
  return BigInt(String(revision))
}

function byRevision(a: ControllerRevision, b: ControllerRevision): number {
  const difference = numberOf(a) - numberOf(b)
  return difference === 0n ? byCreation(a, b) : difference < 0n ? -1 : 1
}

/** Of the owner's name in a revision's. Source: controller_history.go, ControllerRevisionName. */
const maxOwnerLength = 223

/**
 * The revision of a template: one that exists, with the number it should have now, or one to be created.
 * Source: pkg/controller/history/controller_history.go, NewControllerRevision, FindEqualRevisions.
 */
export function revisionFor(
  ref: ResourceRef,
  owner: ApiObject,
  template: PodTemplateSpec,
  existing: readonly ControllerRevision[],
  collisionCount: number | undefined,
): { revision: ControllerRevision; isNew: boolean; isRenumbered: boolean } {
  const sorted = [...existing].sort(byRevision)
  const data = revisionData(template)
  const newest = sorted.at(-1)
  const next = exactNumber(newest ? numberOf(newest) + 1n : 1n) as number
  const equal = sorted.filter((revision) => isEqualJson(revision.data, data)).at(-1)
  if (equal && equal === newest) return { revision: equal, isNew: false, isRenumbered: false }
  if (equal) return { revision: { ...equal, revision: next }, isNew: false, isRenumbered: true }
  const hash = templateHash(data, collisionCount)
  const revision: ControllerRevision = {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      name: `${nameOf(owner).slice(0, maxOwnerLength)}-${hash}`,
      namespace: namespaceOf(owner),
      labels: { ...template.metadata?.labels, [hashLabel]: hash },
      annotations: owner.metadata?.annotations,
      ownerReferences: [controllerReference(ref, owner)],
    },
    data,
    revision: next,
  }
  return { revision, isNew: true, isRenumbered: false }
}

export function hashOf({ metadata }: ControllerRevision): string {
  return metadata?.labels?.[hashLabel] ?? metadata?.labels?.[revisionHashLabel] ?? ''
}

/** The oldest revisions that nothing uses, beyond the limit. */
export function surplusRevisions(
  existing: readonly ControllerRevision[],
  isUsed: (revision: ControllerRevision) => boolean,
  limit: number,
): ControllerRevision[] {
  const unused = [...existing].sort(byRevision).filter((revision) => !isUsed(revision))
  return unused.slice(0, Math.max(0, unused.length - limit))
}
