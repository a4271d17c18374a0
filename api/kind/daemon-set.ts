import { isEqualJson } from '../object/json-value.ts'
import type { ApiObject } from '../object/object.ts'
import type { Strategy } from '../resource/definition.ts'
import type { DaemonSet } from '../schema/generated/types/apps-v1.ts'
import { disabledInWorkload, dropping } from './fields/disabled-fields.ts'

const annotation = 'deprecated.daemonset.template.generation'
const asDaemonSet = (object: ApiObject) => object as unknown as DaemonSet
const template = dropping(disabledInWorkload)

function countOf(object: ApiObject): number {
  const text = object.metadata.annotations?.[annotation] ?? ''
  return /^-?\d{1,15}$/.test(text) ? Number(text) : 0
}

function write(object: ApiObject, count: number): void {
  object.metadata.annotations = { ...object.metadata.annotations, [annotation]: String(count) }
}

/** Counts changes of the template, where old clients look. Upstream: pkg/registry/apps/daemonset/strategy.go. */
export const daemonSetStrategy: Strategy = {
  prepareForCreate(object, view, context) {
    template.prepareForCreate(object, view, context)
    write(object, Math.max(1, countOf(object)))
  },
  prepareForUpdate(object, current, view, context) {
    template.prepareForUpdate(object, current, view, context)
    const isChanged = !isEqualJson(asDaemonSet(object).spec?.template, asDaemonSet(current).spec?.template)
    // An older build stored none, and nothing changes by itself.
    const hasNone = current.metadata.annotations?.[annotation] === undefined
    if (isChanged || !hasNone) write(object, countOf(current) + Number(isChanged))
  },
}
