import type { ApiObject } from '../../../../../api/object/object.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { appliedAnnotation } from '../diff/shown-object.ts'
import { maxReadOperations } from '../model/log.ts'
import { isMerge, isOfStatus, isReversal, type Outline } from '../model/origins.ts'
import type { QueryContext } from '../model/query-context.ts'
import { reasonAnnotations } from '../model/reason.ts'
import { living, nameOf, parsedObject } from '../model/stored-object.ts'
import { described } from '../query/operation.ts'
import { outlinesAt } from '../reversal/command.ts'
import { annotation, contentOf, crdOf, typeOf } from '../reversal/plan/content.ts'
import { valueText } from '../reversal/plan/plan.ts'
import { type ChangedField, changedFields } from './changed-fields.ts'

/** What an operation did to one object, without the changes that do not interest users. */
export interface ObjectChange {
  operation: Outline
  key: string
  verb: 'created' | 'changed' | 'deleted'
  /** Undefined also when it is no longer kept. */
  before?: ApiObject
  after?: ApiObject
  fields: ChangedField[]
}

const untold = [
  ['metadata', 'finalizers'],
  ...[appliedAnnotation, ...reasonAnnotations].map(annotation),
  ...['deployment.kubernetes.io/desired-replicas', 'deployment.kubernetes.io/max-replicas'].map(annotation),
]
const maxToldFields = 3

/** Undefined for a status write, or for a step of a deletion that was requested earlier. */
export async function changeOf(
  { past, registry }: QueryContext,
  operation: Outline,
  key: string,
): Promise<ObjectChange | undefined> {
  const name = nameOf(key)
  if (name === undefined || isOfStatus(operation)) return undefined
  const [was, is] = await Promise.all([
    past.valueAt(key, operation.revision - 1),
    past.valueAt(key, operation.revision),
  ])
  const [before, after] = [parsedObject(was?.value), parsedObject(is?.value)]
  const deed = { operation, key, before, after, fields: [] }
  if (before && !living(before)) return undefined
  if (!living(after)) return { ...deed, verb: 'deleted' }
  if (!before) return { ...deed, verb: was === undefined ? 'changed' : 'created' }
  const definition = crdOf(registry, name.resource)
  const [old, content] = [before, after!].map((object) => contentOf(object, definition, untold))
  const fields = changedFields(old, content, typeOf(definition))
  return fields.length === 0 ? undefined : { ...deed, verb: 'changed', fields }
}

/** One object's changes before a revision, newest first, back to its creation or as far as the user may read. */
export async function* objectChangesOf(
  inquiry: QueryContext,
  key: string,
  before: Revision,
  isWanted = (_operation: Outline) => true,
): AsyncGenerator<ObjectChange> {
  const places = await inquiry.past.before(before, maxReadOperations, [{ from: key, to: key }])
  for await (const operation of outlinesAt(inquiry, places, { needsAll: false })) {
    if (!(await inquiry.rights.mayRead(key, operation.revision))) return
    const deed = isWanted(operation) ? await changeOf(inquiry, operation, key) : undefined
    if (deed) yield deed
    if (deed?.verb === 'created') return
  }
}

/** `Deployment shop/web`. */
export function subjectText(key: string, object: ApiObject | undefined): string {
  const { resource, namespace, name } = nameOf(key)!
  return `${object?.kind ?? resource} ${namespace === '' ? name : `${namespace}/${name}`}`
}

const months = 'January February March April May June July August September October November December'.split(' ')

/** `12 March, 08:14 UTC`. */
export function dayText(timeMs: number): string {
  const date = new Date(timeMs)
  return `${date.getUTCDate()} ${months[date.getUTCMonth()]}, ${date.toISOString().slice(11, 16)} UTC`
}

/** ``by ann with `kubectl apply` ("less memory")``. */
export async function authorText(inquiry: QueryContext, operation: Outline): Promise<string> {
  const { user, tool, message, reason, commit } = await described(inquiry, operation)
  const who = user.replace(/^system:(serviceaccount:kube-system:|kube-)/, 'the ').replace(/^system:node:/, 'node ')
  const means = isReversal(operation) || isMerge(operation) ? message : tool
  const parts = [
    `by ${who}`,
    means && `with \`${means}\``,
    commit && `from commit ${commit}`,
    reason && `("${reason}")`,
  ]
  return parts.filter(Boolean).join(' ')
}

export async function changeText(
  inquiry: QueryContext,
  { operation, key, verb, before, after, fields }: ObjectChange,
): Promise<string> {
  const isSecret = nameOf(key)!.resource === 'secrets'
  const told = fields
    .slice(0, maxToldFields)
    .map(({ path, before, after }) => (isSecret ? path : `${path} is ${valueText(after)}, ${valueText(before)} before`))
  if (fields.length > told.length) told.push(`and ${fields.length - told.length} more`)
  const what = `${subjectText(key, after ?? before)} was ${verb} on ${dayText(operation.timeMs)}`
  return `${what} ${await authorText(inquiry, operation)}${told.length > 0 ? `: ${told.join('; ')}` : ''}.`
}
