import type { ServiceAccountTokens } from '../auth/service-account-tokens.ts'
import {
  aggregatedDiscovery,
  aggregatedMediaType,
  apiGroup,
  apiGroupList,
  apiResourceList,
  apiVersions,
  wantsAggregated,
} from '../discovery/discovery.ts'
import { openApiDocument, openApiHash, openApiIndex, openApiPath } from '../discovery/openapi.ts'
import { openApiV2Document } from '../discovery/openapi-v2.ts'
import { encodeOpenApiV2, openApiV2MediaType, wantsV2Protobuf } from '../discovery/openapi-v2-protobuf.ts'
import type { Registry } from '../resource/registry.ts'
import type { Resource } from '../schema/resource.ts'
import type { RemoteDocuments } from './aggregation/remote-documents.ts'
import type { Call } from './request/call.ts'
import { objectResponse } from './response/respond.ts'

/** Answers paths that are neither resources nor the server's own; undefined: not its. */
export type DocumentHandler = (call: Call) => Response | undefined | Promise<Response | undefined>

/** Discovery, OpenAPI, and the keys that service account tokens are verified with. */
export function documentHandler(
  registry: Registry,
  tokens: ServiceAccountTokens,
  serverAddress: string,
  build: string,
  others: RemoteDocuments,
): DocumentHandler {
  const openApi = new OpenApiDocuments(build)
  return (call) => {
    const { resources } = registry
    const parts = call.info.segments.slice(1)
    if (parts.length === 1 && parts[0] === '') return objectResponse(call, { paths: rootPaths(resources) })
    if (parts.includes('')) return undefined
    if (parts[0] === 'api' || parts[0] === 'apis') return discovery(resources, call, parts, serverAddress, others)
    if (parts.length === 2 && parts[0] === 'openapi' && parts[1] === 'v3') {
      return others.withDescriptions(openApiIndex(resources, build)).then((index) => Response.json(index))
    }
    if (parts[0] === 'openapi' && parts[1] === 'v3') return openApi.respond(resources, call, parts.slice(2))
    const path = parts.join('/')
    if (path === 'openapi/v2') return openApi.respondV2(resources, call, others)
    if (path === 'openid/v1/jwks') return tokens.jwks().then((keys) => objectResponse(call, keys))
    if (path === '.well-known/openid-configuration') return objectResponse(call, openIdConfiguration(tokens.issuer))
    return undefined
  }
}

function openIdConfiguration(issuer: string): object {
  return {
    issuer,
    jwks_uri: `${issuer}/openid/v1/jwks`,
    response_types_supported: ['id_token'],
    subject_types_supported: ['public'],
    id_token_signing_alg_values_supported: ['ES256'],
  }
}

function rootPaths(resources: readonly Resource[]): string[] {
  const groupVersions = new Set(resources.map((r) => (r.group === '' ? '/api/v1' : `/apis/${r.group}/${r.version}`)))
  const groups = new Set(resources.flatMap((r) => (r.group === '' ? [] : [`/apis/${r.group}`])))
  const own = ['/healthz', '/livez', '/metrics', '/openapi/v2', '/openapi/v3', '/readyz', '/version']
  return ['/api', '/apis', ...groupVersions, ...groups, ...own].sort()
}

async function discovery(
  resources: readonly Resource[],
  call: Call,
  parts: string[],
  serverAddress: string,
  others: RemoteDocuments,
): Promise<Response | undefined> {
  const [root, first, second] = parts
  const isCore = root === 'api'
  if (first === undefined) {
    if (wantsAggregated(call.request.headers.get('accept') ?? '')) {
      const own = aggregatedDiscovery(resources, isCore)
      const response = Response.json(isCore ? own : await others.withDiscovery(own))
      response.headers.set('content-type', aggregatedMediaType)
      response.headers.set('vary', 'Accept')
      return response
    }
    return objectResponse(call, isCore ? apiVersions(serverAddress) : others.withGroups(apiGroupList(resources)))
  }
  const version = isCore ? first : second
  const document =
    version === undefined
      ? others.withVersions(apiGroup(resources, first), first)
      : apiResourceList(resources, isCore ? '' : first, version)
  return document && objectResponse(call, document)
}

const gzip = (document: string | Buffer<ArrayBuffer>) => Bun.gzipSync(document, { level: 6 })

/** The documents of all group-versions: made when first asked for, kept compressed until their kinds change. */
class OpenApiDocuments {
  #build: string
  #made = new Map<string, { hash: string; compressed: Uint8Array<ArrayBuffer> }>()
  #v2: { hash: string; forms: Promise<Record<'json' | 'protobuf', Uint8Array<ArrayBuffer>>> } | undefined

  constructor(build: string) {
    this.#build = build
  }

  respond(resources: readonly Resource[], call: Call, parts: string[]): Response | undefined {
    const isCore = parts[0] === 'api'
    const [group, version] = isCore ? ['', parts[1]] : [parts[1], parts[2]]
    if (group === undefined || version === undefined) return undefined
    const document = this.#document(resources, group, version)
    if (!document) return undefined
    const { hash, compressed } = document
    const isNamed = call.query.get('hash') === hash
    return this.#answer(call, compressed, isNamed ? { 'cache-control': 'public, immutable, max-age=31536000' } : {})
  }

  async respondV2(resources: readonly Resource[], call: Call, others: RemoteDocuments): Promise<Response> {
    const hash = `${openApiHash(resources, this.#build)}${resources.length} ${others.revision}`
    if (this.#v2?.hash !== hash) {
      const forms = openApiV2Document(resources).then(async (own) => {
        const document = await others.withOlderDescriptions(own)
        const json = gzip(JSON.stringify(document))
        await new Promise(setImmediate)
        return { json, protobuf: gzip(encodeOpenApiV2(document) as Buffer<ArrayBuffer>) }
      })
      this.#v2 = { hash, forms }
      forms.catch(() => {
        this.#v2 = undefined
      })
    }
    const { json, protobuf } = await this.#v2.forms
    const isBinary = wantsV2Protobuf(call.request.headers.get('accept') ?? '')
    return isBinary ? this.#answer(call, protobuf, { 'content-type': openApiV2MediaType }) : this.#answer(call, json)
  }

  #answer(call: Call, compressed: Uint8Array<ArrayBuffer>, more: Record<string, string> = {}): Response {
    const headers = new Headers({ 'content-type': 'application/json', vary: 'Accept', ...more })
    if (!call.acceptsGzip) {
      const plain = Bun.gunzipSync(compressed)
      call.responseBytes = plain.length
      return new Response(plain, { headers })
    }
    call.responseBytes = compressed.length
    headers.set('content-encoding', 'gzip')
    return new Response(compressed, { headers })
  }

  #document(resources: readonly Resource[], group: string, version: string) {
    const path = openApiPath(group, version)
    const members = resources.filter((r) => r.group === group && r.version === version)
    const hash = openApiHash(members, this.#build)
    const known = this.#made.get(path)
    if (known?.hash === hash && members.length > 0) return known
    this.#made.delete(path)
    // Drops the documents of deleted CRDs, which nobody requests again.
    const served = new Set(resources.map((r) => openApiPath(r.group, r.version)))
    for (const other of this.#made.keys()) if (!served.has(other)) this.#made.delete(other)
    const document = openApiDocument(resources, group, version)
    if (!document) return undefined
    const made = { hash, compressed: gzip(JSON.stringify(document)) }
    this.#made.set(path, made)
    return made
  }
}
