/** From the bytes of a manifest file to its objects. Errors never quote a value, because it may belong to a Secret. Pure. */
import { createHash } from 'node:crypto'
import { readYaml } from '../../../../api/codec/yaml/read.ts'
import { YamlError } from '../../../../api/codec/yaml/source.ts'
import { tryJson } from '../../../../api/codec/yaml/yaml.ts'
import { decodeText } from '../../../../mesh/file/decode-text.ts'

const maxObjects = 1000
/** An object that was exported from a cluster has these fields, which would make the API refuse it. */
const serverFields = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields', 'selfLink']

type Mapping = Record<string, unknown>

export interface ObjectName {
  apiVersion: string
  kind: string
  namespace?: string
  name: string
}

export type ManifestObject = ObjectName & { body: Mapping }

export interface Manifest {
  objects: ManifestObject[]
  /** Of the objects. Encoding, comments and the order of fields do not change it. */
  digest: string
  /** `brace`: JSON, which does not parse if it is truncated. */
  ending: 'brace' | 'newline' | 'other'
}

export const isMapping = (value: unknown): value is Mapping =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The same for all API versions of an object. */
export const objectKey = ({ apiVersion, kind, namespace = 'default', name }: ObjectName): string =>
  [apiVersion.split('/').at(-2), kind, namespace, name].join('/')

export const objectText = ({ kind, namespace, name }: ObjectName): string =>
  `${kind} ${namespace ? `${namespace}/` : ''}${name}`

/** Throws if any document is malformed, so that nothing of a damaged file is applied. */
export function parseManifest(bytes: Buffer): Manifest {
  const { text, isGuessed } = decodeText(bytes)
  if (isGuessed) throw new Error('it is neither UTF-8 nor UTF-16: save it as UTF-8')
  if (text.includes('\0')) throw new Error('it contains zero bytes, so it is damaged or not text: save it as UTF-8')
  const lines = text.split('\n')
  const objects = documentsOf(lines).flatMap(([start, end]) =>
    objectsOf(parseDocument(lines.slice(start, end), start), start + 1),
  )
  if (objects.length > maxObjects) throw new Error(`it has more than ${maxObjects} objects: split it`)
  const distinct = [...Map.groupBy(objects, objectKey).values()].map(([first, ...repeats]) => {
    if (repeats.every((repeat) => Bun.deepEquals(repeat, first))) return first!
    throw new Error(`it has different definitions of ${objectText(first!)}: keep one`)
  })
  const ending = text.trimStart().startsWith('{') ? 'brace' : text.endsWith('\n') ? 'newline' : 'other'
  return { objects: distinct, digest: digestOf(distinct), ending }
}

/** Independent of the order of fields. */
export function digestOf(content: object): string {
  const canonical = JSON.stringify(content, (_key, value: unknown) =>
    isMapping(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value,
  )
  return createHash('sha256').update(canonical).digest('hex').slice(0, 32)
}

/** Ranges of lines. Comments and directives belong to the document that follows them. */
function documentsOf(lines: readonly string[]): [start: number, end: number][] {
  const ranges: [number, number][] = []
  let start = 0
  let hasBegun = false
  for (const [index, line] of lines.entries()) {
    const isEnd = /^\.\.\.(?:\s|$)/.test(line)
    if (isEnd || (hasBegun && /^---(?:\s|$)/.test(line))) {
      // The marker is included, so that a final block scalar keeps its line break.
      if (hasBegun) ranges.push([start, index + 1])
      start = isEnd ? index + 1 : index
    } else if (line.startsWith('{') && lines[start]!.startsWith('{') && lines[index - 1]?.endsWith('}')) {
      // A stream of JSON objects, as jq writes it.
      ranges.push([start, index])
      start = index
    }
    hasBegun = !isEnd && (hasBegun || /^\s*[^\s#%]/.test(line))
  }
  return hasBegun ? [...ranges, [start, lines.length]] : ranges
}

function parseDocument(lines: readonly string[], offset: number): unknown {
  try {
    const text = lines.join('\n')
    const { value } = tryJson(text) ?? readYaml(text, { isFile: true })
    if (value === null || isMapping(value)) return value
    throw new YamlError('the document is not a Kubernetes object', 0)
  } catch (error) {
    if (!(error instanceof YamlError)) throw error
    // A password that begins with * or ! is read as an alias or a tag, which the parser quotes.
    const redacted = error.problem.replace(
      /(anchor|tag handle|cannot decode) .*/s,
      '$1: quote values that begin with * or !',
    )
    // The parser may notice a problem one line late.
    const line = [error.line, error.line - 1].find((index) => likelyCause(lines[index])) ?? error.line
    throw new Error(`line ${offset + line + 1}: ${likelyCause(lines[line]) ?? redacted}`)
  }
}

function likelyCause(line = ''): string | undefined {
  if (line.startsWith('```')) return 'it is a Markdown code fence: remove it'
  if (/^\s*\/\//.test(line)) return 'comments with // are not allowed: remove it'
  if (/^ *\t/.test(line)) return 'it is indented with a tab: use spaces'
  if (line.includes('\u00a0')) return 'it contains a non-breaking space: use ordinary spaces'
  return line.includes('{{') ? 'it contains {{: render the template first, or quote the value' : undefined
}

function objectsOf(value: unknown, line: number): ManifestObject[] {
  if (value === null || value === undefined) return []
  const invalid = (problem: string) => new Error(`the document at line ${line} ${problem}`)
  if (!isMapping(value)) throw invalid('is not a Kubernetes object')
  const word = (field: string, text: unknown, pattern: RegExp): string => {
    if (typeof text === 'string' && pattern.test(text)) return text
    const hint = typeof text === 'number' || typeof text === 'boolean' ? ': put it in quotes' : ''
    throw invalid(text === undefined ? `has no ${field}` : `has an invalid ${field}${hint}`)
  }
  const kind = word('kind', value.kind, /^[\w-]{1,63}$/)
  const apiVersion = word('apiVersion', value.apiVersion, /^(?:\w[\w.-]{0,252}\/)?[\w-]{1,63}$/)
  if (kind.endsWith('List') && Array.isArray(value.items)) {
    const implied = kind === 'List' ? {} : { apiVersion, kind: kind.slice(0, -'List'.length) }
    return value.items.flatMap((item) => objectsOf({ ...implied, ...item }, line))
  }
  if (apiVersion.startsWith('kustomize.config.k8s.io/'))
    throw invalid('needs Kustomize: use the output of kubectl kustomize')
  const metadata = { ...(value.metadata as Mapping) }
  for (const field of serverFields) delete metadata[field]
  const name = word('metadata.name', metadata.name, /^(?!\.\.?$)[^/%\n]{1,253}$/)
  const namespace =
    (metadata.namespace ?? '') === '' ? undefined : word('metadata.namespace', metadata.namespace, /^[\w-]{1,63}$/)
  return [{ apiVersion, kind, namespace, name, body: { ...value, metadata } }]
}
