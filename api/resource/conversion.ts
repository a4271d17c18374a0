import type { ApiObject } from '../object/object.ts'
import { apiVersionOf } from '../schema/resource.ts'
import { Item, storedBytes } from './cache/item.ts'
import type { ResourceDefinition } from './definition.ts'

/** Served as it is stored: no conversion. */
export function isStoredForm({ group, version, storage }: ResourceDefinition): boolean {
  return group === storage.group && version === storage.version
}

/** The bytes of a `servedItem` are what clients get. */
export function needsNoConversion(definition: ResourceDefinition): boolean {
  return definition.convertOutside !== undefined || isStoredForm(definition)
}

/** What items of before, or of another version, are in the form that a definition serves. */
const otherForms = new WeakMap<ResourceDefinition, WeakMap<Item, Item>>()

function formsOf(definition: ResourceDefinition): WeakMap<Item, Item> {
  let forms = otherForms.get(definition)
  if (!forms) {
    forms = new WeakMap()
    otherForms.set(definition, forms)
  }
  return forms
}

const isFromBefore = (item: Item, { since }: ResourceDefinition) => since !== undefined && item.revision < since

function inForm(item: Item, object: ApiObject): Item {
  const value = storedBytes(object)
  const isSame = Buffer.compare(value, item.value) === 0
  return isSame ? item : new Item(item.key, item.namespace, item.name, value, item.revision)
}

/**
 * The item as the definition stores it now: objects from before it changed are without what it dropped, and with what it
 * fills in.
 */
export function upToDate(item: Item, definition: ResourceDefinition): Item {
  const { conversion, convertOutside } = definition
  if (!isFromBefore(item, definition) || !conversion || convertOutside || !isStoredForm(definition)) return item
  const forms = formsOf(definition)
  const made = forms.get(item) ?? inForm(item, conversion.toServed(item.parse()))
  forms.set(item, made)
  return made
}

const storedVersionOf = ({ storage }: ResourceDefinition) => apiVersionOf(storage.group, storage.version)

/** Of a custom resource whose definition stores another version by now. */
export function isOfEarlierVersion(item: Item, definition: ResourceDefinition): boolean {
  return definition.since !== undefined && item.object.apiVersion !== storedVersionOf(definition)
}

/** What a write of such an item begins with: the other version is no change of its user's. */
export async function inStoredVersion(item: Item, definition: ResourceDefinition): Promise<Item> {
  const object = await convertedFor(item.parse(), definition, 'stored')
  return inForm(item, { ...object, apiVersion: storedVersionOf(definition) })
}

/** The item to show; `prepareItems` comes before. */
export function servedItem(item: Item, definition: ResourceDefinition): Item {
  return definition.convertOutside ? (formsOf(definition).get(item) ?? item) : upToDate(item, definition)
}

/** Of objects that a webhook is asked for at once: its answer may have 3 MB, and other versions may be longer. */
const maxAskedBytes = 1024 * 1024

/**
 * To be awaited before items are shown that a webhook has to convert: those that it has not converted yet, in as few calls as can be.
 * Undefined when there is nothing to wait for, as it is for nearly all kinds.
 */
export function prepareItems(items: readonly Item[], definition: ResourceDefinition): Promise<void> | undefined {
  const { convertOutside } = definition
  if (!convertOutside) return undefined
  const forms = formsOf(definition)
  const isStored = isStoredForm(definition)
  const open = items.filter((item) => !forms.has(item) && !(isStored && !isFromBefore(item, definition)))
  if (open.length === 0) return undefined
  const apiVersion = apiVersionOf(definition.group, definition.version)
  const ask = async () => {
    for (let at = 0, end = 0; at < open.length; at = end) {
      for (let bytes = 0; end < open.length && (end === at || bytes < maxAskedBytes); end++)
        bytes += open[end]!.sizeBytes
      const asked = open.slice(at, end)
      const converted = await convertOutside(
        asked.map((item) => item.parse()),
        apiVersion,
      )
      for (const [i, item] of asked.entries()) forms.set(item, inForm(item, converted[i]!))
    }
  }
  return ask()
}

/** For who writes an object of a kind whose versions a webhook converts; others get the very object. */
export async function convertedFor(
  object: ApiObject,
  definition: ResourceDefinition,
  form: 'served' | 'stored',
): Promise<ApiObject> {
  const { group, version } = form === 'served' ? definition : definition.storage
  const converted = await definition.convertOutside?.([object], apiVersionOf(group, version))
  return converted?.[0] ?? object
}

/** The object as this definition serves it. Returns the very object when nothing has to change. */
export function convert(object: ApiObject, definition: ResourceDefinition): ApiObject {
  if (isStoredForm(definition) || definition.convertOutside) return object
  const converted = definition.conversion?.toServed(object) ?? { ...object }
  converted.apiVersion = apiVersionOf(definition.group, definition.version)
  return converted
}

/** The object as it is stored, from the one a client sent to this definition. */
export function toStored(object: ApiObject, definition: ResourceDefinition): ApiObject {
  if (isStoredForm(definition) || definition.convertOutside) return object
  const converted = definition.conversion?.toStored(object) ?? { ...object }
  converted.apiVersion = storedVersionOf(definition)
  return converted
}
