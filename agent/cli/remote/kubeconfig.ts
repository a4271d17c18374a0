/** Reads kubeconfig files. Errors never quote a value, because it may be a key. */

import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parseDocument } from 'yaml'
import { isObject } from '../../../api/object/json-value.ts'
import { extensionName } from '../../feature/network/connect/index.ts'
import { CommandError } from '../../framework/command.ts'
import { Fields } from '../../framework/fields/fields.ts'

export type Warn = (message: string) => void

/** A mapping in a kubeconfig, whose fields are validated when they are read. Null and empty strings count as absent. */
export class Section extends Fields {
  constructor(
    readonly file: string,
    readonly title: string,
    fields: object,
    private readonly warn: Warn = () => {},
  ) {
    super(fields, '', undefined, { error: ({ message }) => this.invalid(message) })
  }

  invalid(problem: string): CommandError {
    return new CommandError([this.file, this.title, problem].filter(Boolean).join(': '))
  }

  /** Reports something that kubectl accepts, but that may be a mistake. */
  note(problem: string): void {
    this.warn(this.invalid(problem).message)
  }

  noteUnknown(...known: string[]): void {
    for (const key of this.names.filter((one) => !known.includes(one) && this.has(one)))
      this.note(`the field ${key.slice(0, 40)} is ignored: correct or remove it`)
  }

  section(key: string, title = `${this.title}: ${key}`): Section | undefined {
    return this.has(key) ? new Section(this.file, title, this.child(key).values, this.warn) : undefined
  }

  sections(key: string): Section[] {
    return this.children(key).map(({ values }) => new Section(this.file, key, values, this.warn))
  }

  extension(name: string): unknown {
    return this.sections('extensions').find((one) => one.text('name') === name)?.values.extension
  }

  /** The value of KEY-data, or the contents of the file KEY, whose path is relative to the kubeconfig. */
  contents(key: string): string | undefined {
    const [data, path] = [this.text(`${key}-data`), this.text(key)]
    if (data && path) throw this.invalid(`both ${key} and ${key}-data are set: remove one`)
    if (!path) return data && Buffer.from(data, 'base64').toString()
    try {
      return readFileSync(resolve(dirname(this.file), path), 'utf8')
    } catch (error) {
      throw this.invalid(`the file of ${key} cannot be read (${(error as NodeJS.ErrnoException).code}): check its path`)
    }
  }
}

export interface SelectedContext {
  name: string
  namespace?: string
  cluster: Section
  user: Section
  /** The whole file that defines the user. */
  userFile: Section
}

function readKubeconfig(path: string, warn?: Warn): Section {
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    throw new CommandError(`the kubeconfig ${path} cannot be read (${code}): check its path and permissions`)
  }
  // Windows PowerShell redirects output as UTF-16.
  const document = parseDocument(bytes.toString(bytes[0] === 0xff ? 'utf16le' : 'utf8'), {
    merge: true,
    logLevel: 'error',
  })
  if (document.errors[0])
    throw new CommandError(`${path}:${document.errors[0].linePos?.[0].line}: invalid YAML (${document.errors[0].code})`)
  let fields: unknown
  try {
    fields = document.toJS() ?? {}
  } catch {
    throw new CommandError(`${path}: invalid YAML: check its aliases`)
  }
  if (!isObject(fields)) throw new CommandError(`${path} is not a kubeconfig: expected clusters, contexts and users`)
  return new Section(path, '', fields, warn)
}

/** As in kubectl, the first file that defines a name, or the current context, wins. */
export function selectContext(paths: string[], wanted: string | undefined, warn?: Warn): SelectedContext {
  const files = paths.map((path) => readKubeconfig(path, warn))
  const missing = (kind: string, what: string): CommandError => {
    const names = files.flatMap((file) => file.sections(`${kind}s`).map((one) => one.text('name')))
    const advice = kind === 'context' ? 'choose one with --context' : 'correct the context'
    return new CommandError(`${paths.join(', ')} has no ${what}: ${advice} (${kind}s: ${names.join(', ') || 'none'})`)
  }
  const find = (kind: string, name = '', among = files): Section => {
    const title = `${kind} "${name}"`
    for (const file of among) {
      const [entry, second] = file.sections(`${kind}s`).filter((one) => one.text('name') === name)
      if (second) throw file.invalid(`${title} is defined twice: remove one`)
      if (entry) return entry.section(kind, title) ?? new Section(file.file, title, {})
    }
    throw missing(kind, title)
  }
  const name = wanted ?? files.map((file) => file.text('current-context')).find(Boolean)
  if (name === undefined) throw missing('context', 'current context')
  const context = find('context', name)
  context.noteUnknown('cluster', 'user', 'namespace', 'extensions')
  let cluster = find('cluster', context.text('cluster'))
  const user = context.text('user') ? find('user', context.text('user')) : new Section(context.file, '', {})
  const userFile = files.find(({ file }) => file === user.file)!
  // The file of `skein connect up` is for kubectl. Its address ends with that command, and its CA with a key rotation.
  if (cluster.extension(extensionName) && cluster.file !== user.file)
    cluster = find('cluster', context.text('cluster'), [userFile])
  return { name, namespace: context.text('namespace'), cluster, user, userFile }
}
