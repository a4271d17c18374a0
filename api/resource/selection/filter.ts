import { type ApiObject, valueAt } from '../../object/object.ts'
import { badRequest } from '../../object/status.ts'
import type { Item, SearchPlace } from '../cache/item.ts'
import { parseLabelSelector } from './label-selector.ts'
import { type FieldRequirement, fieldRules, parseFieldSelector } from './selector.ts'
import { type LabelRequirement, SelectorRules } from './selector-rules.ts'

interface FieldReader {
  (object: ApiObject): string
  /** Text that occurs in the stored JSON of every object whose field has this value, if there is such text. */
  markOf?(value: string): string | undefined
}

/** Fields a resource can be selected by, beside metadata.name and metadata.namespace, and how to read them. */
export type SelectableFields = Record<string, FieldReader>

/** What a request says of the objects that it is about. */
export interface Selection {
  namespace?: string
  labelSelector?: string
  fieldSelector?: string
  name?: string
}

/** What a resource's definition says of it. */
interface Selectable {
  namespaced: boolean
  strategy: { fields?: SelectableFields }
}

/** Upstream: AddFieldLabelConversionFunc of the kinds that have one, DefaultMetaV1FieldSelectorConversion of others. */
function refuseUnknown(requirements: FieldRequirement[], { namespaced, strategy: { fields } }: Selectable): void {
  for (const { field } of requirements) {
    if (field === 'metadata.name') continue
    if (field === 'metadata.namespace' && (namespaced || !fields)) continue
    if (!fields) {
      const known = 'only "metadata.name", "metadata.namespace"'
      throw badRequest(`${JSON.stringify(field)} is not a known field selector: ${known}`)
    }
    if (!Object.hasOwn(fields, field)) throw badRequest(`field label not supported: ${field}`)
  }
}

const isName = ({ field, equal }: FieldRequirement) => field === 'metadata.name' && equal

/** Short, not a number, and without characters that JSON escapes. */
const plainText = /^[a-z][\w./-]{0,252}$/i

/** A selectable field that is simply the value at its own path; `zero` is what Go has where nothing was said. */
export function atPath(path: string, zero = ''): FieldReader {
  const names = path.split('.')
  const read: FieldReader = (object) => {
    const value = valueAt(object, names)
    return value === undefined || value === null ? zero : String(value)
  }
  read.markOf = (value) => (value !== zero && plainText.test(value) ? value : undefined)
  return read
}

/** Text that occurs in the stored JSON of every object that meets the requirement, if there is such text. */
function labelMark({ key, operator, values }: LabelRequirement): string | undefined {
  if (operator !== 'In' && operator !== 'Exists') return undefined
  // Without the opening quote, because a search is slow if its first byte is frequent.
  return `${JSON.stringify(key).slice(1)}:${values.length === 1 ? JSON.stringify(values[0]) : ''}`
}

/** Which items of a resource a list or watch is about. Name and namespace are judged without parsing the object. */
export class ItemFilter {
  readonly namespace: string
  #name: string | undefined
  /** Undefined when all fit. */
  #labels: SelectorRules | undefined
  #fields: SelectorRules | undefined
  #fieldReaders: SelectableFields
  /** An item without these bytes cannot match, and is not parsed. */
  #mark: Buffer | undefined
  #markPlace: SearchPlace
  #shown: (item: Item) => Item

  /** `shown`: the item as selectors mean it. Throws BadRequest for a selector that cannot be parsed. */
  constructor(
    options: Selection,
    kind: Selectable = { namespaced: true, strategy: {} },
    shown: (item: Item) => Item = (item) => item,
  ) {
    this.#shown = shown
    this.namespace = options.namespace ?? ''
    this.#name = options.name
    const labels = parseLabelSelector(options.labelSelector ?? '')
    if (labels.length > 0) this.#labels = new SelectorRules(labels)
    this.#fieldReaders = kind.strategy.fields ?? {}
    const requirements = parseFieldSelector(options.fieldSelector ?? '')
    refuseUnknown(requirements, kind)
    const named = this.#name === undefined ? requirements.find(isName) : undefined
    this.#name ??= named?.value
    const others = requirements.filter((requirement) => requirement !== named)
    if (others.length > 0) this.#fields = fieldRules(others)
    const fieldMarks = others.map(({ field, equal, value }) => equal && this.#fieldReaders[field]?.markOf?.(value))
    const mark = fieldMarks.find(Boolean) || labels.map(labelMark).find(Boolean)
    if (mark) this.#mark = Buffer.from(mark)
    this.#markPlace = fieldMarks.some(Boolean) ? 'anywhere' : 'metadata'
  }

  /** The one name this filter lets through, when there is one. */
  get name(): string | undefined {
    return this.#name
  }

  /** Lets through all that `covers` does. */
  get withoutSelectors(): ItemFilter {
    return new ItemFilter({ namespace: this.namespace, name: this.#name })
  }

  /** No selector beside namespace and name. */
  get matchesAll(): boolean {
    return this.#labels === undefined && this.#fields === undefined
  }

  /** Namespace and name fit. */
  covers(item: Item): boolean {
    if (this.namespace !== '' && item.namespace !== this.namespace) return false
    return this.#name === undefined || item.name === this.#name
  }

  matches(item: Item): boolean {
    if (!this.covers(item)) return false
    if (this.matchesAll) return true
    const shown = this.#shown(item)
    if (this.#mark && !shown.mayMention(this.#mark, this.#markPlace)) return false
    const { object } = shown
    if (this.#labels && !this.#labels.matches(object.metadata.labels ?? {})) return false
    if (!this.#fields) return true
    return this.#fields.matchesBy((field) => {
      if (field === 'metadata.name') return item.name
      if (field === 'metadata.namespace') return item.namespace
      return this.#fieldReaders[field]!(object)
    })
  }
}
