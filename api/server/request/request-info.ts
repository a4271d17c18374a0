import type { AuditContext } from './audit-context.ts'
import { isTrue, parseQuery, selectedName } from './query.ts'

/**
 * What a request asks for. Method and URL are read here, once and nowhere else: rights, routes, proxies and logs go by
 * this. Upstream: k8s.io/apiserver/pkg/endpoints/request/requestinfo.go.
 */
export interface RequestInfo {
  isResource: boolean
  /** Decoded, as Go's URL.Path: an encoded slash is a slash. */
  path: string
  /** The parts of `path`, without slashes at its end. */
  segments: readonly string[]
  query: URLSearchParams
  /** get, list, watch, create, update, patch, delete, deletecollection; for other paths the method in lower case. */
  verb: string
  group: string
  version: string
  resource: string
  subresource: string
  /** '' for cluster-scoped resources and lists over all namespaces. */
  namespace: string
  /** Also that of a list or watch whose field selector lets through one name only. */
  name: string
  /** Parts from the resource on: 1 a collection, 2 an object, 3 a subresource, more: below it. 0: no route begins so. */
  depth: number
  /** The path names a namespace and then the resource. */
  isInNamespace: boolean
  /** `watch/` or `proxy/` stands before the resource, as until Kubernetes 1.10. */
  isOldForm: boolean
  method: string
  /** Of a proxied request, as it came: what leads to the proxy, and what is asked of the other side. */
  proxy: { base: string; path: string; search: string } | undefined
  /** The path's escapes are no escapes: 400, as from Go's server. */
  isMalformed: boolean
  /** Path and query as they came. */
  target: string
  /** Of a request that the audit log tells of, once it is known who asks. */
  auditContext: AuditContext | undefined
}

/** Exec, attach and port-forward: they need more than HTTP. */
export function isPodStream({ subresource }: RequestInfo): boolean {
  return subresource === 'exec' || subresource === 'attach' || subresource === 'portforward'
}

const verbs: Record<string, string> = {
  GET: 'get',
  HEAD: 'get',
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
}

/** Of a request for one object or its subresource; '' for methods that the API does not have. */
export const verbOf = (method: string): string => verbs[method] ?? ''

/** Below `namespaces/x/` these are the namespace's own subresources, not resources in it. */
const namespaceSubresources = new Set(['status', 'finalize'])

/** Bun gives the target as it came, behind the host, or alone when the host is none. */
export function readRequest({ method, url }: Request): RequestInfo {
  if (url.startsWith('/')) return parseRequest(method, url)
  const start = url.indexOf('/', url.indexOf('://') + 3)
  return parseRequest(method, start < 0 ? '/' : url.slice(start))
}

/** `target`: path and query of the request line. */
export function parseRequest(method: string, target: string): RequestInfo {
  const mark = target.indexOf('?')
  const rawPath = mark < 0 ? target : target.slice(0, mark)
  const search = mark < 0 ? '' : target.slice(mark)
  const path = decodePath(rawPath)
  const parts = (path ?? '').split('/')
  let at = 1
  while (at < parts.length && parts[at] === '') at++
  while (parts.length > at && parts.at(-1) === '') parts.pop()
  const info: RequestInfo = {
    isResource: false,
    path: path ?? rawPath,
    segments: parts,
    query: parseQuery(search),
    verb: method.toLowerCase(),
    group: '',
    version: '',
    resource: '',
    subresource: '',
    namespace: '',
    name: '',
    depth: 0,
    isInNamespace: false,
    isOldForm: false,
    method,
    proxy: undefined,
    isMalformed: path === undefined,
    target,
    auditContext: undefined,
  }
  const isCore = parts[at] === 'api'
  const hasExtraSlash = at > 1 || (!isCore && parts[at + 1] === '')
  if (!isCore && parts[at] !== 'apis') return info
  const begin = at + (isCore ? 2 : 3)
  if (parts.length <= begin) return info
  info.isResource = true
  if (!isCore) info.group = parts[at + 1]!
  info.version = parts[begin - 1]!
  info.verb = verbOf(method)
  at = readResource(info, parts, begin)
  if (info.subresource === 'proxy') info.proxy = { ...divided(rawPath, at + 3), search }
  if (info.name === '') nameCollectionVerb(info)
  if (hasExtraSlash) info.depth = 0
  return info
}

/** Undefined for escapes that are none. Bytes that are no text become a sign that stands in no name. */
function decodePath(path: string): string | undefined {
  if (!path.includes('%')) return path
  try {
    return decodeURIComponent(path)
  } catch {
    if (/%(?![0-9a-f]{2})/i.test(path)) return undefined
    return decodeURIComponent(path.replace(/%[89a-f][0-9a-f]/gi, '%EF%BF%BD'))
  }
}

/** Says at which part the resource stands. */
function readResource(info: RequestInfo, parts: readonly string[], begin: number): number {
  let at = begin
  const first = parts[at]!
  if ((first === 'watch' || first === 'proxy') && parts.length > at + 1) {
    info.isOldForm = true
    info.verb = first
    at++
  }
  if (parts[at] === 'namespaces' && parts.length > at + 1) {
    info.namespace = parts[at + 1]!
    if (parts.length > at + 2 && !namespaceSubresources.has(parts[at + 2]!)) {
      info.isInNamespace = true
      at += 2
    }
  }
  info.resource = parts[at]!
  info.name = parts[at + 1] ?? ''
  if (info.verb !== 'proxy') info.subresource = parts[at + 2] ?? ''
  info.depth = parts.length - at
  return at
}

/** The path as it came, parted at the slash of this number, which may be encoded. */
function divided(rawPath: string, slash: number): { base: string; path: string } {
  let left = slash
  for (let at = 0; at < rawPath.length; at++) {
    const isEncoded = rawPath[at] === '%' && /^2f$/i.test(rawPath.slice(at + 1, at + 3))
    if (!isEncoded && rawPath[at] !== '/') continue
    if (--left === 0) return { base: rawPath.slice(0, at), path: `/${rawPath.slice(at + (isEncoded ? 3 : 1))}` }
  }
  return { base: rawPath, path: '' }
}

function nameCollectionVerb(info: RequestInfo): void {
  if (info.verb === 'get') {
    info.verb = isTrue(info.query, 'watch') ? 'watch' : 'list'
    info.name = selectedName(info.query)
  } else if (info.verb === 'delete') info.verb = 'deletecollection'
}
