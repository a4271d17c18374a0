import type { ApiObject } from '../../../../../../api/object/object.ts'
import { convertedFor } from '../../../../../../api/resource/conversion.ts'
import type { ResourceDefinition } from '../../../../../../api/resource/definition.ts'
import type { Revision } from '../../../../../../mesh/store/store.ts'
import { AdminRefusal } from '../../../../../framework/admin-rpc.ts'
import { closedSecret } from '../../model/permissions.ts'
import { type QueryContext, slicesOf } from '../../model/query-context.ts'
import { living, nameOf, parsedObject, presentObject } from '../../model/stored-object.ts'
import type { ObjectName, Obstacle } from '../../shared/kinds.ts'
import { nameText } from '../../shared/kinds.ts'
import { crdOf, isSameContent, type Path, revertedObject } from './content.ts'
import type { Conflict, Versions } from './merge.ts'

/** One object to create (no `now`), update, or delete (no `wanted`). */
export interface Step {
  key: string
  name: ObjectName
  now?: ApiObject
  wanted?: ApiObject
  /** The former managedFields, if the whole object returns to its former state. */
  managedFields?: unknown[]
}

/** Where a PVC's deleted volume is, or why it cannot be brought back now. */
export type TrashLookup =
  | { volume: string; location: { node: string; id: string; isReplicated?: boolean } }
  | { volume: string; location?: undefined; problem: string; command?: string }

const maxSteps = 20_000
const maxBytes = 100_000_000
const maxShownLength = 80

/** The writes of an undo or restore, and the obstacles to it. Building a plan changes nothing. */
export class Plan {
  readonly steps = new Map<string, Step>()
  readonly obstacles: Obstacle[] = []
  readonly notes = new Set<string>()
  /** By key, the objects that are to come back but are still being deleted. With any, the plan has to wait. */
  readonly terminating = new Map<string, ApiObject>()
  /** By key, why an object stays different from what was asked for, and what the user can do about it. */
  readonly unfinished = new Map<string, string>()
  /** By key, the recreated PVCs whose volume is, or may be, in a node's trash. */
  readonly trashed = new Map<string, TrashLookup>()
  /** By key, the time of the last backup of the recreated PVCs whose volume is not in the trash. */
  readonly lastBackups = new Map<string, string>()
  #bytes = 0

  /** `message` describes the operation in the log. `command` is the command line that repeats it. */
  constructor(
    readonly inquiry: QueryContext,
    readonly message: string,
    readonly command: string,
  ) {}

  definitionOf(key: string): ResourceDefinition | undefined {
    return crdOf(this.inquiry.registry, nameOf(key)!.resource)
  }

  /** The current object, even if it is being deleted. It is shared and must not be modified. */
  present(key: string): ApiObject | undefined {
    return presentObject(this.inquiry.registry, key)
  }

  /**
   * Each object at a revision, converted to the current storage version. Undefined if it was absent or being deleted,
   * and `unknown` if it is no longer kept.
   */
  async *objectsAt(
    keys: readonly string[],
    revision: Revision,
  ): AsyncGenerator<[string, ApiObject | undefined | 'unknown']> {
    for (const slice of slicesOf(keys)) {
      for (const [at, found] of (await this.inquiry.past.valuesAt(slice, revision)).entries()) {
        const key = slice[at]!
        const object = living(parsedObject(found?.value))
        yield [key, found === undefined ? 'unknown' : object && (await this.#inStoredForm(key, object))]
      }
    }
  }

  create(key: string, wanted: ApiObject): void {
    if (this.present(key) === undefined) this.add({ key, wanted, managedFields: wanted.metadata.managedFields })
    else this.terminating.set(key, wanted)
  }

  change(key: string, versions: Versions<ApiObject>, kept?: readonly Path[]): void {
    const { before, now } = versions
    const definition = this.definitionOf(key)
    const { object: wanted, conflicts } = revertedObject(versions, definition, kept)
    for (const conflict of conflicts) this.refuse(key, conflictText(conflict, nameOf(key)!))
    if (conflicts.length > 0 || isSameContent(wanted, now, definition)) return
    const isAsItWas = isSameContent(wanted, before, definition)
    this.add({ key, now, wanted, managedFields: isAsItWas ? before.metadata.managedFields : undefined })
  }

  /** Throws AdminRefusal if the plan grows too large. */
  add(step: Omit<Step, 'name'>): void {
    this.#bytes += JSON.stringify(step.wanted ?? step.now).length
    if (this.steps.size >= maxSteps || this.#bytes > maxBytes) {
      throw new AdminRefusal(
        `that is more than ${maxSteps} objects or ${maxBytes / 1e6} MB: restore them by name, in smaller batches`,
      )
    }
    this.steps.set(step.key, { ...step, name: nameOf(step.key)! })
  }

  refuse(key: string, message: string): void {
    this.obstacles.push({ ...nameOf(key)!, message })
  }

  refuseUnknown(key: string): void {
    this.refuse(key, 'its earlier state is no longer kept on this node')
  }

  /**
   * Handles an object of a namespace whose old state is not kept. A pod is skipped, since its owner usually recreates
   * it.
   */
  missUnknown(key: string): void {
    if (nameOf(key)!.resource === 'pods') this.note(key, 'is skipped: its earlier state is no longer kept')
    else this.refuseUnknown(key)
  }

  note(key: string, text: string): void {
    this.notes.add(`${nameText(nameOf(key)!)} ${text}`)
  }

  /** The keys that the user may read at this revision. */
  async readable(keys: readonly string[], revision: Revision): Promise<string[]> {
    const found: string[] = []
    const { rights } = this.inquiry
    for (const key of keys) {
      if (!(await rights.mayRead(key, revision))) this.notes.add('objects that you may not list are left as they are')
      else if (await rights.mayOpen(key, revision)) found.push(key)
      else this.note(key, `is left as it is: ${closedSecret}`)
    }
    return found
  }

  async #inStoredForm(key: string, object: ApiObject): Promise<ApiObject> {
    const definition = this.definitionOf(key)
    if (definition?.schema === undefined) return object
    if (definition.convertOutside) return await convertedFor(object, definition, 'stored')
    return definition.conversion?.toStored(object) ?? object
  }
}

function conflictText({ path, before, after, now }: Conflict, { resource }: ObjectName): string {
  if (resource === 'secrets') return `${path} was changed again since`
  return `${path} was changed from ${valueText(before)} to ${valueText(after)}, and since then to ${valueText(now)}`
}

/** A value for a message, shortened if it is long. */
export function valueText(value: unknown): string {
  if (value === undefined) return 'unset'
  const text = typeof value === 'string' && /^\S+$/.test(value) ? value : JSON.stringify(value)
  return text.length > maxShownLength ? `${text.slice(0, maxShownLength)}...` : text
}
