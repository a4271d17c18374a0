/** The editable form of an object, and the merge of an edit with concurrent changes. Pure. */
import { parseDocument, type ScalarTag, stringify } from 'yaml'
import { getKey, isEqualJson, isObject, type JsonObject } from '../../../../../api/object/json-value.ts'
import { exactNumber, LongNumber } from '../../../../../api/object/long-number.ts'
import { readableAnnotations } from './annotations.ts'

/** Removes the fields that the server and kubectl maintain. */
export function editable(object: object): JsonObject {
  const { apiVersion, kind, metadata, status: _status, ...rest } = object as JsonObject
  const ofServer = ['managedFields', 'resourceVersion', 'generation', 'uid', 'creationTimestamp']
  const own = Object.entries(metadata ?? {}).filter(([name]) => !ofServer.includes(name))
  const annotations = readableAnnotations(metadata ?? {})
  return { apiVersion, kind, metadata: { ...Object.fromEntries(own), annotations }, ...rest }
}

/** Kubernetes reads YAML 1.1, in which `no` and `0644` are not what they are in 1.2. */
export function yamlText(value: unknown): string {
  const exactly = (_: unknown, part: unknown) => (part instanceof LongNumber ? BigInt(String(part)) : part)
  return stringify(value, exactly, { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false })
}

export function yamlDocument(text: string) {
  // To Kubernetes `2026-01-01` and `22:22` are text.
  const isOfTime = ({ tag, format }: ScalarTag) => format === 'TIME' || tag.endsWith(':timestamp')
  // yaml 2.9 takes `.` and `e2` for numbers.
  const test = /^[-+]?(?:\d[\d_]*(?:\.[\d_]*)?|\.\d[\d_]*)(?:[eE][-+]?\d+)?$/
  const withDigits = (tag: ScalarTag) => (tag.test?.test('.') || tag.format === 'EXP' ? { ...tag, test } : tag)
  return parseDocument(text, {
    version: '1.1',
    intAsBigInt: true,
    prettyErrors: false,
    customTags: (tags) => (tags as ScalarTag[]).filter((tag) => !isOfTime(tag)).map(withDigits),
  })
}

export function valueOfDocument(document: ReturnType<typeof yamlDocument>): unknown {
  return document.toJS({ reviver: (_, value) => (typeof value === 'bigint' ? exactNumber(value) : value) })
}

/** `clashes`: fields that both have changed, and in which the edit wins. A list is one field. */
export function rebase(base: unknown, edited: unknown, newest: unknown): { merged: unknown; clashes: string[] } {
  const clashes: string[] = []
  const merge = (was: unknown, mine: unknown, theirs: unknown, path: string[]): unknown => {
    if (isEqualJson(was, mine)) return theirs
    if (isEqualJson(was, theirs) || isEqualJson(mine, theirs)) return mine
    if (!isObject(mine) || !isObject(theirs)) {
      clashes.push(path.join('.'))
      return mine
    }
    const before = isObject(was) ? was : {}
    const fields = Object.keys({ ...theirs, ...mine }).map((name) => [
      name,
      merge(getKey(before, name), getKey(mine, name), getKey(theirs, name), [...path, name]),
    ])
    return Object.fromEntries(fields.filter(([, value]) => value !== undefined))
  }
  return { merged: merge(base, edited, newest, []), clashes }
}
