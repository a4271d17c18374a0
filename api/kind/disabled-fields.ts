import type { ApiObject } from '../object/object.ts'
import { valueAt } from '../object/object.ts'
import type { Strategy, WriteContext } from '../resource/definition.ts'
import type { Container, PodSpec } from '../schema/generated/types/core-v1.ts'

const containerLists = ['containers', 'initContainers', 'ephemeralContainers'] as const

function hasStopSignal(spec: PodSpec): boolean {
  return containerLists.some((list) => spec[list]?.some((one: Container) => one.lifecycle?.stopSignal !== undefined))
}

/**
 * Leaves out what kube-apiserver leaves out as long as nobody turns on its alpha features, and says so. Upstream:
 * DropDisabledPodFields of pkg/api/pod.
 */
export function dropDisabledFields(
  spec: PodSpec | undefined,
  before: PodSpec | undefined,
  path: string,
  { warn }: Pick<WriteContext, 'warn'>,
): void {
  if (!spec) return
  if (spec.schedulingGroup && !before?.schedulingGroup) {
    delete spec.schedulingGroup
    warn(`${path}.schedulingGroup: pods are scheduled one by one (ignored)`)
  }
  // What has one already keeps it, and may change it.
  if (!hasStopSignal(spec) || (before && hasStopSignal(before))) return
  for (const list of containerLists) {
    for (const [i, { lifecycle }] of (spec[list] ?? []).entries()) {
      if (lifecycle?.stopSignal === undefined) continue
      delete lifecycle.stopSignal
      warn(`${path}.${list}[${i}].lifecycle.stopSignal: containers get the signal that their image names (ignored)`)
    }
  }
}

/** For kinds that have the template of a pod, at this path. */
export function withPodTemplate(...path: string[]): Strategy {
  const specOf = (object: ApiObject | undefined) =>
    object && (valueAt(object, [...path, 'spec']) as PodSpec | undefined)
  const at = [...path, 'spec'].join('.')
  return {
    prepareForCreate: (object, _, context) => dropDisabledFields(specOf(object), undefined, at, context),
    prepareForUpdate: (object, current, _, context) => dropDisabledFields(specOf(object), specOf(current), at, context),
  }
}
