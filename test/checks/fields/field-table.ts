/**
 * What becomes of every field that people write, as `table/GROUP-VERSION.txt` says it, type by type:
 *
 *     PodSpec
 *       agent/worker/pod: hostNetwork hostUsers     acts; the code there reads it
 *       warns: windowsOptions                       the API tells who writes it that it does nothing
 *       refused: ...                                the API takes no object that has it
 *       note (why): ...                             means nothing to Skein, nor to upstream's own programs
 *       warns, as Kubernetes does nothing with it either: schedulingGroup
 *     EphemeralContainer like Container             has its fields beside those below
 *       agent/worker/pod: targetContainerName
 *
 * `*` are all fields of a kind. Below what does not act nothing is looked at, so a type that stands there has no lines.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { resourcesServed } from '../../../api/schema/resource.ts'
import { type Schema, schemaFor } from '../../../api/schema/schema.ts'

export interface Decision {
  verdict: 'acts' | 'warns' | 'refused' | 'note'
  /** Of what acts: a folder or file. */
  place?: string
  /** Nobody misses anything: upstream does not act on it. */
  isUpstreams?: boolean
}

/** By type, e.g. `core-v1.PodSpec`, then by field. */
export type FieldTable = Map<string, Map<string, Decision>>

const directory = join(import.meta.dir, 'table')

export function readFieldTable(): FieldTable {
  return new Map(
    readdirSync(directory).flatMap((name) => {
      const file = name.slice(0, -'.txt'.length)
      const types = parseTable(readFileSync(join(directory, name), 'utf8'))
      return [...types].map(([type, fields]) => [`${file}.${type}`, fields] as const)
    }),
  )
}

/** Throws for what is not written as told above, and for a field that is decided on twice. */
export function parseTable(text: string): Map<string, Map<string, Decision>> {
  const types = new Map<string, Map<string, Decision>>()
  const inherited = new Map<string, string>()
  for (const block of text.trim().split(/\n\n+/)) {
    const [head, ...lines] = block.split('\n')
    const [, type, model] = /^(\w+)(?: like (\w+))?$/.exec(head!) ?? []
    if (type === undefined || types.has(type)) throw new Error(`not the name of a type, or there twice: ${head}`)
    if (model !== undefined) inherited.set(type, model)
    types.set(type, parseFields(type, lines))
  }
  for (const [type, model] of inherited) {
    const fields = types.get(model)
    if (!fields) throw new Error(`${type} is like ${model}, which has no lines`)
    types.set(type, new Map([...fields, ...types.get(type)!]))
  }
  return types
}

function parseFields(type: string, lines: readonly string[]): Map<string, Decision> {
  const fields = new Map<string, Decision>()
  for (const line of lines) {
    const [, word, names] = /^ {2}(\S+?)(?:,? [^:]+)?: (.+)$/.exec(line) ?? []
    const isUpstreams = line.includes('as Kubernetes does nothing')
    const isVerdict = word === 'warns' || word === 'refused' || word === 'note'
    if (word === undefined || !(isVerdict || word.includes('/'))) throw new Error(`${type}: cannot read "${line}"`)
    for (const name of names!.split(' ')) {
      if (fields.has(name)) throw new Error(`${type}.${name} is decided on twice`)
      fields.set(name, isVerdict ? { verdict: word, isUpstreams } : { verdict: 'acts', place: word })
    }
  }
  return fields
}

/** What programs tell, and what every kind has: below it is what there is to say. */
const needsNoLine = new Set(['metadata', 'spec', 'status'])

/** What is asked for beside an object, mostly in the query. */
const options = [
  'CreateOptions',
  'DeleteOptions',
  'GetOptions',
  'ListOptions',
  'PatchOptions',
  'UpdateOptions',
  'PodLogOptions',
]

/** Every type that people write fields of, with what the table says; `undecided` where it says nothing. */
export function lookUpFields(table: FieldTable): { undecided: string[]; unused: string[] } {
  const seen = new Set<string>()
  const undecided: string[] = []
  const used = new Set<string>()
  const visit = (schema: Schema | undefined) => {
    if (!schema || schema.form) return
    const type = `${schema.file}.${schema.name}`
    if (seen.has(type)) return
    seen.add(type)
    const decisions = table.get(type)
    if (decisions?.has('*')) {
      used.add(`${type}.*`)
      return
    }
    for (const [name, field] of schema.properties) {
      const decision = decisions?.get(name)
      if (decision) used.add(`${type}.${name}`)
      else if (!needsNoLine.has(name)) undecided.push(`${type}.${name}`)
      if (name !== 'status' && (decision?.verdict ?? 'acts') === 'acts') visit(field.schema)
    }
  }
  for (const { group, version, kind, verbs, subresources } of resourcesServed()) {
    if (verbs.includes('create')) visit(schemaFor(group, version, kind))
    for (const one of subresources) visit(schemaFor(one.group, one.version, one.kind))
  }
  for (const kind of options) visit(schemaFor('', 'v1', kind))
  const all = [...table].flatMap(([type, fields]) => [...fields.keys()].map((name) => `${type}.${name}`))
  return { undecided, unused: all.filter((name) => !used.has(name)) }
}
