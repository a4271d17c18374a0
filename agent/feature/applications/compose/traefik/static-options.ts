/** Finds the static configuration of a Traefik that the Compose file starts. */
import { posix } from 'node:path'
import { parse } from 'yaml'
import type { Host } from '../file/project.ts'
import { listOf, Mapping, type Tree } from '../file/tree.ts'
import type { Options } from './labels.ts'

const defaultFiles = ['/etc/traefik', '', '/root/.config'].flatMap((directory) =>
  ['toml', 'yaml', 'yml'].map((ending) => `${directory}/traefik.${ending}`),
)

const textAt = (tree: Tree | undefined, key: string): string => {
  const value = tree instanceof Mapping ? tree.get(key) : undefined
  return typeof value === 'string' ? value : ''
}

export const runsTraefik = (service: Mapping): boolean =>
  textAt(service, 'image').split('/').at(-1)!.split(/[:@]/)[0] === 'traefik'

export const mountsDockerSocket = (service: Mapping): boolean =>
  listOf(service.get('volumes')).some((mount) => textAt(mount, 'source').endsWith('/docker.sock'))

/** Traefik uses the first of a file, its arguments and its environment. Undefined if that source cannot be read. */
export function staticOptionsOf(service: Mapping, host: Host): Options | undefined {
  if (service.has('build') || service.has('entrypoint')) return undefined
  const flags = flagsOf(service.get('command'))
  const named = flags.get('configfile') ?? flags.get('c')
  const mounts = ['volumes', 'configs', 'secrets'].flatMap((key) => listOf(service.get(key)))
  for (const file of named ? [posix.resolve('/', named)] : defaultFiles) {
    const [mount] = mounts
      .filter((one) => `${file}/`.startsWith(`${textAt(one, 'target')}/`))
      .sort((one, other) => textAt(other, 'target').length - textAt(one, 'target').length)
    if (!mount) continue
    if (textAt(mount, 'type') !== 'bind' || host.remoteNode !== undefined) return undefined
    const [source, target] = [textAt(mount, 'source'), textAt(mount, 'target')]
    const path = source + file.slice(target.length)
    if (host.kindOf(path) === 'file') return fileOptions(file, () => host.text(path))
    if (file === target || !host.kindOf(source)) return undefined
  }
  if (named) return undefined
  if (flags.size > 0) return flags
  const environment = service.get('environment')
  if (service.has('env_file') || !(environment instanceof Mapping)) return undefined
  const variables = [...environment].filter(([name]) => name.startsWith('TRAEFIK_'))
  if (variables.length === 0 || variables.some(([, value]) => typeof value !== 'string')) return undefined
  return new Map(variables.map(([name, value]) => [name.toLowerCase().split('_').slice(1).join('.'), String(value)]))
}

const wordsIn = (line: string): string[] =>
  (line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) => word.replace(/["']/g, ''))

function flagsOf(command: Tree | undefined): Options {
  const words = typeof command === 'string' ? wordsIn(command) : listOf(command).map(String)
  const flags: Options = new Map()
  for (const [index, word] of words.entries()) {
    const [, written, attached] = /^--?([^=]+)(?:=(.*))?$/s.exec(word) ?? []
    if (!written) continue
    const [key, next] = [written.toLowerCase(), words[index + 1]]
    const value = attached ?? (next && !next.startsWith('-') ? next : 'true')
    // Traefik joins the values of a repeated flag that takes a list.
    const earlier = key.endsWith('.middlewares') ? flags.get(key) : undefined
    flags.set(key, earlier ? `${earlier},${value}` : value)
  }
  return flags
}

function fileOptions(name: string, read: () => string): Options | undefined {
  const options: Options = new Map()
  const add = (path: string[], value: unknown): void => {
    const entries = typeof value === 'object' && value && !Array.isArray(value) ? Object.entries(value) : []
    if (entries.length === 0)
      options.set(
        path.join('.').toLowerCase(),
        typeof value === 'object' && !Array.isArray(value) ? 'true' : String(value),
      )
    for (const [key, inner] of entries) add([...path, key], inner)
  }
  try {
    add([], name.endsWith('.toml') ? Bun.TOML.parse(read()) : parse(read(), { merge: true, logLevel: 'error' }))
    return options
  } catch {
    // The caller closes all routers, and says that the configuration is unreadable.
    return undefined
  }
}
