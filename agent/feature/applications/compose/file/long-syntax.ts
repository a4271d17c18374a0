/** Rewrites short syntax as long syntax, and relative paths as absolute paths, so that files can be merged. */
import { resolve } from 'node:path/posix'
import { ComposeError } from './findings.ts'
import { listOf, Mapping, mappingOf, type Tree, textOf } from './tree.ts'

type Locate = (path: string) => string

/** Changes `document` in place. `locate` is for files that the command reads, and `locateMount` for paths on the node. */
export function expandDocument(document: Mapping, locate: Locate, locateMount: Locate): void {
  for (const [name, service] of mappingOf(document.get('services'), 'services'))
    expandService(mappingOf(service, `services.${name}`), `services.${name}`, locate, locateMount)
  for (const section of ['secrets', 'configs'])
    for (const [name, entry] of mappingOf(document.get(section), section))
      rewrite(mappingOf(entry, `${section}.${name}`), 'file', locate)
  for (const [name, entry] of mappingOf(document.get('volumes'), 'volumes')) {
    const options = mappingOf(entry, `volumes.${name}`).get('driver_opts')
    if (options instanceof Mapping && String(options.get('o')).includes('bind')) rewrite(options, 'device', locateMount)
  }
}

function rewrite(mapping: Mapping, key: string, change: (text: string) => string): Mapping {
  const value = mapping.get(key)
  return typeof value === 'string' && value !== '' ? mapping.set(key, change(value)) : mapping
}

/** Turns the short form of an entry into a mapping with this one key. */
export function longForm(item: Tree, key: string): Mapping {
  return item instanceof Mapping ? item : new Mapping([[key, item]])
}

function expandService(service: Mapping, place: string, locate: Locate, locateMount: Locate): void {
  const each = (key: string, expand: (item: Tree, place: string) => Tree) => {
    if (service.has(key))
      service.set(
        key,
        listOf(service.get(key)).map((item, index) => expand(item, `${place}.${key}[${index}]`)),
      )
  }
  for (const key of ['environment', 'labels', 'annotations', 'sysctls', 'depends_on', 'networks']) {
    const list = service.get(key)
    if (Array.isArray(list))
      service.set(key, new Mapping(list.map((item, index) => pair(item, `${place}.${key}[${index}]`))))
  }
  const deploy = service.get('deploy')
  if (deploy instanceof Mapping && Array.isArray(deploy.get('labels')))
    deploy.set('labels', new Mapping(listOf(deploy.get('labels')).map((item) => pair(item, `${place}.deploy.labels`))))
  if (service.get('build')) service.set('build', expandBuild(service.get('build')!, `${place}.build`, locate))
  const hosts = service.get('extra_hosts')
  if (hosts instanceof Mapping)
    service.set(
      'extra_hosts',
      [...hosts].flatMap(([host, addresses]) => listOf(addresses).map((ip) => `${host}=${ip}`)),
    )
  for (const key of ['dns', 'dns_search', 'tmpfs']) each(key, (item) => item)
  each('env_file', (item) => rewrite(longForm(item, 'path'), 'path', locate))
  for (const [key, directory] of [
    ['secrets', '/run/secrets'],
    ['configs', '/'],
  ] as const) {
    each(key, (item, at) => {
      const entry = longForm(item, 'source')
      return entry.set('target', resolve(directory, textOf(entry.get('target') ?? entry.get('source'), at)))
    })
  }
  each('volumes', (item, at) => {
    const entry = item instanceof Mapping ? item : expandVolume(textOf(item, at), at)
    rewrite(entry, 'target', (target) => (target.startsWith('/') ? resolve(target) : target))
    return entry.get('type') === 'bind' ? rewrite(entry, 'source', locateMount) : entry
  })
}

function expandBuild(tree: Tree, place: string, locate: Locate): Mapping {
  const build = longForm(tree, 'context')
  for (const key of ['args', 'labels']) {
    const list = build.get(key)
    if (Array.isArray(list)) build.set(key, new Mapping(list.map((item) => pair(item, `${place}.${key}`))))
  }
  return rewrite(build, 'context', (path) => (/^(?:\w+:\/\/|git@|github\.com\/)/.test(path) ? path : locate(path)))
}

function pair(item: Tree, place: string): [string, Tree] {
  const [name, ...value] = textOf(item, place).split('=')
  return [name!, value.length > 0 ? value.join('=') : null]
}

function expandVolume(text: string, place: string): Mapping {
  if (/^(?:[A-Za-z]:|\.{1,2})\\/.test(text) || /^[A-Za-z]:\/[^:]*:\//.test(text))
    throw new ComposeError(place, 'this is a Windows path; use a path on this server')
  const parts = text.split(':')
  if (parts.length > 3 || parts.includes(''))
    throw new ComposeError(place, `expected SOURCE:TARGET or SOURCE:TARGET:ro, not "${text}"; is a variable empty?`)
  const entry = new Mapping([['type', 'volume']])
  const [source = '', target, options] = parts
  if (target === undefined) return entry.set('target', source)
  entry.set('source', source).set('target', target)
  const bind = new Mapping([['create_host_path', 'true']])
  if (/^[./~]/.test(source)) entry.set('type', 'bind').set('bind', bind)
  for (const option of options?.split(',') ?? []) {
    if (option === 'ro' || option === 'rw') entry.set('read_only', String(option === 'ro'))
    else if (option === 'nocopy') entry.set('volume', new Mapping([['nocopy', 'true']]))
    else if (option === 'z' || option === 'Z') entry.set('bind', bind.set('selinux', option))
    else if (/^r?(?:shared|slave|private)$/.test(option)) entry.set('bind', bind.set('propagation', option))
    else if (['cached', 'delegated', 'consistent'].includes(option)) entry.set('consistency', option)
    else throw new ComposeError(place, `"${option}" is not a mount option; expected one such as ro or rw`)
  }
  return entry
}
