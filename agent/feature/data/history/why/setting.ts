import { isEqualJson } from '../../../../../api/object/json-value.ts'
import { type ApiObject, valueAt } from '../../../../../api/object/object.ts'
import type { PodSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import type { QueryContext } from '../model/query-context.ts'
import { controllerOf, keyOfOwner, nameOf } from '../model/stored-object.ts'
import { valueText } from '../reversal/plan/plan.ts'
import type { Sentence } from '../shared/kinds.ts'
import { authorText, dayText, type ObjectChange, objectChangesOf, subjectText } from './change.ts'
import type { ObjectProblem, Setting } from './state/problem.ts'

const podSpecPaths = ['spec', 'spec.template.spec', 'spec.jobTemplate.spec.template.spec'].map((path) =>
  path.split('.'),
)

function podSpecOf(object: ApiObject | undefined): PodSpec | undefined {
  const specs = podSpecPaths.map((path) => valueAt(object, path) as PodSpec | undefined)
  return specs.find((spec) => Array.isArray(spec?.containers))
}

/** Describes a problem, with who last changed the setting behind it and when. */
export async function problemSentence(
  inquiry: QueryContext,
  key: string,
  object: ApiObject,
  { text, setting }: ObjectProblem,
): Promise<Sentence> {
  if (setting === undefined) return { text: `${text}.`, depth: 0 }
  const value = setting.in(podSpecOf(object)!)
  const head = `${text}: ${setting.called} is ${valueText(value)}`
  const deed = await deedThatSet(inquiry, key, inquiry.store.revision + 1, setting, value)
  if (deed === undefined) return { text: `${head}.`, depth: 0 }
  const { operation, verb, after } = deed
  const earlier = podSpecOf(deed.before)
  const since = `since ${dayText(operation.timeMs)}${earlier ? `, ${valueText(setting.in(earlier))} before` : ''}`
  const by = `${subjectText(deed.key, after)} was ${verb} ${await authorText(inquiry, operation)}`
  return { text: `${head} ${since}; ${by}.`, depth: 0, revision: operation.revision }
}

/** Finds the change that gave the setting this value. A value set at creation is traced to the owner's template. */
async function deedThatSet(
  inquiry: QueryContext,
  key: string,
  before: Revision,
  setting: Setting,
  value: unknown,
): Promise<ObjectChange | undefined> {
  const has = (object: ApiObject | undefined) => {
    const spec = podSpecOf(object)
    return spec !== undefined && isEqualJson(setting.in(spec), value)
  }
  for await (const deed of objectChangesOf(inquiry, key, before)) {
    if (!has(deed.after) || has(deed.before)) continue
    if (deed.verb !== 'created') return deed.before && deed
    const owner = ownerKeyOf(inquiry, deed)
    // One transaction may create both, as a restore does. The search ends here then.
    return (owner && (await deedThatSet(inquiry, owner, deed.operation.revision, setting, value))) || deed
  }
  return undefined
}

export function ownerKeyOf({ registry }: QueryContext, { key, before, after }: ObjectChange): string | undefined {
  const owner = controllerOf(after ?? before)
  return owner && keyOfOwner(registry, nameOf(key)!.namespace, owner)
}
