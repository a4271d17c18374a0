import { isEqualJson } from '../../../api/object/json-value.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import {
  autoUpdate,
  defaultLevels,
  defaultSchemas,
  mandatoryNames,
} from '../../../api/schema/flowcontrol/default-objects.ts'
import { flowschemas, prioritylevelconfigurations } from '../../../api/schema/generated/resources.ts'
import type { FlowSchema, PriorityLevelConfiguration } from '../../../api/schema/generated/types/flowcontrol-v1.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../controller-runtime/controller.ts'
import type { Writer } from '../controller-runtime/writer.ts'
import { nameOf } from '../object/meta.ts'

type Kept = KubernetesObject & { metadata?: { generation?: number }; spec?: object }

/**
 * The write that brings a default object to this release's version. Upstream:
 * pkg/registry/flowcontrol/ensurer/strategy.go.
 */
export function planDefaultObject<T extends Kept>(
  current: T | undefined,
  wanted: T | undefined,
): 'none' | 'create' | 'delete' | T {
  const said = booleanOf(current?.metadata?.annotations?.[autoUpdate])
  if (!wanted) return said ? 'delete' : 'none'
  if (!current) return 'create'
  // Whoever has changed the spec and says nothing keeps what he made.
  const isOurs = mandatoryNames.has(nameOf(wanted)) || (said ?? current.metadata?.generation === 1)
  const spec = isOurs ? wanted.spec : current.spec
  if (said === isOurs && isEqualJson(spec, current.spec)) return 'none'
  const annotations = { ...current.metadata?.annotations, [autoUpdate]: String(isOurs) }
  return { ...current, spec, metadata: { ...current.metadata, annotations } }
}

/** As Go's strconv.ParseBool. */
function booleanOf(text: string | undefined): boolean | undefined {
  if (text === undefined) return undefined
  if (/^(1|t|T|true|TRUE|True)$/.test(text)) return true
  return /^(0|f|F|false|FALSE|False)$/.test(text) ? false : undefined
}

/** A FlowSchema's Dangling condition with upstream's text; undefined if it is already correct. */
export function danglingCondition({ spec, status }: FlowSchema, isThere: boolean, nowMs: number) {
  const name = JSON.stringify(spec!.priorityLevelConfiguration.name)
  const begin = `This FlowSchema references the PriorityLevelConfiguration object named ${name}`
  const said = isThere
    ? { status: 'False', reason: 'Found', message: `${begin} and it exists` }
    : { status: 'True', reason: 'NotFound', message: `${begin} but there is no such object` }
  const before = status?.conditions?.find(({ type }) => type === 'Dangling')
  if (before?.status === said.status && before.reason === said.reason && before.message === said.message)
    return undefined
  const lastTransitionTime = `${new Date(nowMs).toISOString().slice(0, 19)}Z`
  return { type: 'Dangling', ...said, lastTransitionTime }
}

const ofLevel = 'level/'

/** Maintains upstream's default flow control objects, and each FlowSchema's Dangling condition. */
export function flowControlController({ informers, clock }: ControlContext): ControllerDefinition {
  const schemas = informers.of(flowschemas)
  const levels = informers.of(prioritylevelconfigurations)
  const keep = async <T extends Kept>(
    ref: ResourceRef<T>,
    current: T | undefined,
    wanted: T | undefined,
    to: Writer,
  ) => {
    const next = planDefaultObject(current, wanted)
    if (next === 'create') await to.create(ref, wanted!)
    else if (next === 'delete') await to.delete(ref, current!)
    else if (next !== 'none') await to.update(ref, next)
    return next !== 'none'
  }
  const ofThisLevel = (level: PriorityLevelConfiguration) => {
    const users = schemas.list().filter(({ spec }) => spec?.priorityLevelConfiguration.name === nameOf(level))
    return [ofLevel + nameOf(level), ...users.map(nameOf)]
  }
  return {
    name: 'flow-control',
    account: 'flow-control',
    watches: [
      watch(flowschemas, (schema: FlowSchema) => [nameOf(schema)]),
      watch(prioritylevelconfigurations, ofThisLevel),
    ],
    initial: [...defaultLevels.map((level) => ofLevel + nameOf(level)), ...defaultSchemas.map(nameOf)],
    async reconcile(key, writer) {
      if (key.startsWith(ofLevel)) {
        const name = key.slice(ofLevel.length)
        const wanted = defaultLevels.find((level) => nameOf(level) === name)
        await keep(prioritylevelconfigurations, levels.get(name), wanted, writer)
        return undefined
      }
      const schema = schemas.get(key)
      const wanted = defaultSchemas.find((one) => nameOf(one) === key)
      if ((await keep(flowschemas, schema, wanted, writer)) || !schema) return undefined
      const isThere = levels.get(schema.spec!.priorityLevelConfiguration.name) !== undefined
      const condition = danglingCondition(schema, isThere, clock.nowMs())
      if (!condition) return undefined
      const others = (schema.status?.conditions ?? []).filter(({ type }) => type !== 'Dangling')
      await writer.updateStatus(flowschemas, { ...schema, status: { conditions: [...others, condition] } })
      return undefined
    },
  }
}
