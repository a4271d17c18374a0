/** Adds, moves and removes a login's entries in the text of a kubeconfig. Other entries and comments stay. Pure. */
import { type Document, isSeq, parseDocument, Scalar } from 'yaml'
import { isObject } from '../../../api/object/json-value.ts'
import { extensionName } from '../../feature/network/connect/index.ts'
import { CommandError } from '../../framework/command.ts'
import { siteContext, siteServerName } from '../remote/login-entry.ts'

export const execApiVersion = 'client.authentication.k8s.io/v1'

export interface LoginEntries {
  name: string
  /** The stored profile. */
  file: string
  namespace?: string
  hasSite: boolean
  /** The local CA, in PEM. */
  ca: string
  /** For a first login. A repeated login keeps its port. */
  port: number
  /** The command line that runs skein. */
  program: string[]
}

interface Entry {
  name?: string
  cluster?: { server?: string }
  context?: { cluster?: string; user?: string; namespace?: string }
}

type List = 'clusters' | 'contexts' | 'users'

/** A login's user and clusters never replace those of a profile that was merged into the same file. */
const prefix = 'skein-login:'
const clusterNames = (name: string): string[] => [`${prefix}${name}`, `${prefix}${name}-site`]
const serverAt = (port: number): string => `https://127.0.0.1:${port}`

/** The name of the login whose user has this entry. */
export const loginNameOf = (userEntry = ''): string | undefined =>
  userEntry.startsWith(prefix) ? userEntry.slice(prefix.length) : undefined

class Kubeconfig {
  readonly document: Document
  readonly #before: unknown

  constructor(
    private readonly text: string,
    path: string,
  ) {
    this.document = parseDocument(text, { merge: true, logLevel: 'error' })
    const invalid = (problem: string) =>
      new CommandError(`${path} ${problem}: repair it, or name another in KUBECONFIG`)
    const [error] = this.document.errors
    if (error) throw invalid(`has invalid YAML in line ${error.linePos?.[0].line} (${error.code})`)
    const fields = this.document.toJS()
    this.#before = fields
    if (fields === null) this.document.contents = this.document.createNode({ apiVersion: 'v1', kind: 'Config' })
    const isList = (list: string) => (fields[list] ?? null) === null || isSeq(this.document.get(list))
    const isConfig = () => (fields.kind ?? 'Config') === 'Config' && ['clusters', 'contexts', 'users'].every(isList)
    if (fields !== null && !(isObject(fields as unknown) && isConfig())) throw invalid('is not a kubeconfig')
  }

  entries(list: List): Entry[] {
    return (this.document.toJS()[list] ?? []).map((entry: Entry | null) => entry ?? {})
  }

  /** Replaces the entry of the same name, or appends it. */
  put(list: List, entry: { name: string; [field: string]: unknown }): void {
    const entries = this.entries(list)
    const index = entries.findIndex(({ name }) => name === entry.name)
    const node = this.document.createNode(entry, { aliasDuplicateObjects: false })
    if (entries.length === 0) this.document.set(list, this.document.createNode([node]))
    else this.document.setIn([list, index < 0 ? entries.length : index], node)
  }

  remove(list: List, matches: (entry: Entry) => boolean): void {
    for (const [index, entry] of [...this.entries(list).entries()].reverse())
      if (matches(entry)) this.document.deleteIn([list, index])
  }

  toString(): string {
    const fields = this.document.toJS()
    if (Bun.deepEquals(fields, this.#before ?? { apiVersion: 'v1', kind: 'Config' })) return this.text
    if (/^\s*\{\s*"/.test(this.text)) return `${JSON.stringify(fields, undefined, 2)}\n`
    return this.document.toString({ lineWidth: 0, indentSeq: /^(clusters|users):\s*\n +- /m.test(this.text) })
  }
}

/** The users and contexts of a kubeconfig. */
export function entriesIn(text: string, path: string): { logins: string[]; contexts: Entry[] } {
  const file = new Kubeconfig(text, path)
  return {
    logins: file.entries('users').flatMap(({ name }) => loginNameOf(String(name)) ?? []),
    contexts: file.entries('contexts'),
  }
}

/**
 * Also makes the login the current context. Contexts that the user has renamed or changed are kept. `takesSite` adds the
 * short name `site`, which the cluster's messages mention.
 */
export function withLogin(text: string, path: string, login: LoginEntries, takesSite: boolean): string {
  const file = new Kubeconfig(text, path)
  const user = prefix + login.name
  const [main, site] = clusterNames(login.name) as [string, string]
  const cluster = {
    server: file.entries('clusters').find(({ name }) => name === main)?.cluster?.server ?? serverAt(login.port),
    'certificate-authority-data': Buffer.from(login.ca).toString('base64'),
  }
  const [command, ...args] = [...login.program, 'login', 'credential', login.file]
  const installHint = `skein has moved. Run: skein login ${login.file}`
  file.put('clusters', { name: main, cluster })
  file.put('users', {
    name: user,
    user: {
      exec: {
        apiVersion: execApiVersion,
        command,
        args,
        installHint,
        interactiveMode: 'Never',
        provideClusterInfo: true,
      },
      extensions: [{ name: extensionName, extension: { login: login.file } }],
    },
  })
  // kubectl reads YAML 1.1, where a namespace such as "no" would be a boolean.
  const namespace = login.namespace && Object.assign(new Scalar(login.namespace), { type: Scalar.QUOTE_DOUBLE })
  const addContext = (name: string, cluster: string): string => {
    file.put('contexts', { name, context: { cluster, user, namespace } })
    return name
  }
  const contextOf = (cluster: string, usual: string): string => {
    const names = file
      .entries('contexts')
      .filter(({ name, context }) => context?.cluster === cluster && context.user === user && name !== siteContext)
      .map(({ name }) => name)
    return names.find((name) => name === file.document.get('current-context')) ?? names[0] ?? addContext(usual, cluster)
  }
  file.document.set('current-context', contextOf(main, login.name))
  if (login.hasSite) {
    file.put('clusters', { name: site, cluster: { ...cluster, 'tls-server-name': siteServerName } })
    contextOf(site, `${login.name}-site`)
    if (takesSite) addContext(siteContext, site)
  }
  return file.toString()
}

/** With two logins, the context `site` could send a change to the wrong cluster. */
export function withoutSiteAlias(text: string, path: string): string {
  const file = new Kubeconfig(text, path)
  file.remove('contexts', ({ name, context }) => name === siteContext && loginNameOf(context?.user) !== undefined)
  return file.toString()
}

export function withPort(text: string, path: string, login: string, port: number): string {
  const file = new Kubeconfig(text, path)
  for (const [index, { name = '' }] of file.entries('clusters').entries())
    if (clusterNames(login).includes(name))
      file.document.setIn(['clusters', index, 'cluster', 'server'], serverAt(port))
  return file.toString()
}

/** `contexts`: those of the login in all files. No other context becomes current, so that no command goes astray. */
export function withoutLogin(text: string, path: string, login: string, contexts: string[]): string {
  const file = new Kubeconfig(text, path)
  file.remove('users', ({ name }) => name === prefix + login)
  file.remove('clusters', ({ name = '' }) => clusterNames(login).includes(name))
  file.remove('contexts', ({ context }) => context?.user === prefix + login)
  if (contexts.includes(file.document.get('current-context') as string)) file.document.set('current-context', '')
  return file.toString()
}
