import type { Clock } from '../../../mesh/clock/clock.ts'
import type { OpenApiV2 } from '../../discovery/openapi-v2.ts'
import { apiVersionOf } from '../../schema/resource.ts'
import type { ExtensionServers } from './extension-servers.ts'
import { mergeOpenApiV2 } from './openapi-v2-merge.ts'
import { readDocument } from './read-document.ts'
import type { RemoteApi, RemoteApis } from './remote-apis.ts'
import { type ApiResourceList, discoveredResources } from './resource-list.ts'

/** Of `GET /apis`, as clients of today ask for it. */
interface GroupDiscovery {
  metadata: { name?: string }
  versions: VersionDiscovery[]
}
interface VersionDiscovery {
  version: string
  resources?: object[]
  freshness: 'Current' | 'Stale'
}

/** Of `GET /apis`, as older clients ask. */
interface ApiGroup {
  name: string
  versions: { groupVersion: string; version: string }[]
  preferredVersion?: ApiGroup['versions'][0]
}

/** What the server of one group-version tells of it. */
interface Told {
  resources?: object[]
  /** Where its OpenAPI document lies; absent: it has none. */
  description?: string
}

interface Entry {
  revision: number
  atMs: number
  told: Promise<Told>
}

/** Others' documents change when they are upgraded: then their APIService changes too, mostly. */
const freshMs = 60_000
/** One that did not answer is not asked again at once: clients wait for it. */
const failedMs = 10_000

/** Puts what other API servers serve into our documents. Upstream: k8s.io/kube-aggregator/pkg/apiserver/handler_discovery.go. */
export class RemoteDocuments {
  #apis: RemoteApis
  #servers: ExtensionServers
  #clock: Clock
  #entries = new Map<string, Entry>()

  constructor(apis: RemoteApis, servers: ExtensionServers, clock: Clock) {
    this.#apis = apis
    this.#servers = servers
    this.#clock = clock
  }

  /** The document with their groups in it; a server that does not answer is marked as stale. */
  async withDiscovery<T extends object>(document: T): Promise<T> {
    if (this.#apis.isEmpty) return document
    const items = [...(document as unknown as { items: GroupDiscovery[] }).items]
    const found = await Promise.all(this.#apis.all.map(async (api) => ({ api, told: await this.#told(api) })))
    for (const { api, told } of found) {
      const { resources } = told
      const version: VersionDiscovery = {
        version: api.version,
        ...(resources && { resources }),
        freshness: resources ? 'Current' : 'Stale',
      }
      this.#put(items, api, ({ metadata }) => metadata.name, {
        first: () => ({ metadata: { name: api.group }, versions: [version] }),
        also: (group) => ({
          ...group,
          versions: [...group.versions.filter((v) => v.version !== api.version), version],
        }),
      })
    }
    return { ...document, items }
  }

  withGroups<T extends object>(document: T): T {
    if (this.#apis.isEmpty) return document
    const groups = [...(document as unknown as { groups: ApiGroup[] }).groups]
    for (const api of this.#apis.all) {
      this.#put(groups, api, ({ name }) => name, {
        first: () => withVersion({ name: api.group, versions: [] }, api),
        also: (group) => withVersion(group, api),
      })
    }
    return { ...document, groups }
  }

  /** `document`: of our own versions, if there are any. */
  withVersions(document: object | undefined, name: string): object | undefined {
    const versions = this.#apis.all.filter(({ group }) => group === name)
    if (versions.length === 0) return document
    const empty = { kind: 'APIGroup', apiVersion: 'v1', name, versions: [] }
    return versions.reduce((group, api) => withVersion(group, api), (document ?? empty) as ApiGroup)
  }

  /** The index of OpenAPI documents. */
  async withDescriptions<T extends object>(document: T): Promise<T> {
    if (this.#apis.isEmpty) return document
    const paths = { ...(document as unknown as { paths: Record<string, object> }).paths }
    const found = await Promise.all(this.#apis.all.map(async (api) => ({ api, told: await this.#told(api) })))
    for (const { api, told } of found) {
      const path = `apis/${api.group}/${api.version}`
      delete paths[path]
      if (told.description) paths[path] = { serverRelativeURL: told.description }
    }
    return { ...document, paths }
  }

  /** The one document of OpenAPI 2. */
  async withOlderDescriptions(document: OpenApiV2): Promise<OpenApiV2> {
    const apis = this.#available
    return apis.length === 0 ? document : await mergeOpenApiV2(document, apis, this.#servers)
  }

  /** Another text whenever others may tell something else. */
  get revision(): string {
    return this.#available.map(({ name, revision }) => `${name}@${revision}`).join(' ')
  }

  get #available(): RemoteApi[] {
    return this.#apis.isEmpty ? [] : this.#apis.all.filter(({ isAvailable }) => isAvailable)
  }

  /** Before the first group that has less priority, or to its group. */
  #put<T>(
    groups: T[],
    api: RemoteApi,
    nameOf: (group: T) => string | undefined,
    { first, also }: { first(): T; also(group: T): T },
  ): void {
    const at = groups.findIndex((group) => nameOf(group) === api.group)
    if (at >= 0) {
      groups[at] = also(groups[at]!)
      return
    }
    const own = this.#apis.priorityOf(api.group)
    const next = groups.findIndex((group) => this.#apis.priorityOf(nameOf(group) ?? '') < own)
    groups.splice(next < 0 ? groups.length : next, 0, first())
  }

  /** As known, if that is not too old; waits no longer than `readDocument`. */
  async #told(api: RemoteApi): Promise<Told> {
    if (!api.isAvailable) return {}
    const nowMs = this.#clock.monotonicMs()
    const known = this.#entries.get(api.name)
    if (known?.revision === api.revision) {
      const told = await known.told
      const ageMs = nowMs - known.atMs
      if (ageMs < (told.resources ? freshMs : failedMs)) return told
      // Who asks now gets what is known, the next one what is new.
      if (told.resources) {
        if (this.#entries.get(api.name) === known) this.#ask(api, nowMs, told)
        return told
      }
    }
    return await this.#ask(api, nowMs, {})
  }

  #ask(api: RemoteApi, atMs: number, before: Told): Promise<Told> {
    const told = this.#read(api).catch(() => before)
    this.#entries.set(api.name, { revision: api.revision, atMs, told })
    for (const name of this.#entries.keys()) {
      if (!this.#apis.all.some((other) => other.name === name)) this.#entries.delete(name)
    }
    return told
  }

  async #read(api: RemoteApi): Promise<Told> {
    const { group, version } = api
    const path = `apis/${group}/${version}`
    const index = readDocument<{ paths?: Record<string, { serverRelativeURL?: string }> }>(
      this.#servers,
      api,
      '/openapi/v3',
    )
    const [list, described] = await Promise.all([
      readDocument<ApiResourceList>(this.#servers, api, `/${path}`),
      index.catch(() => undefined),
    ])
    const description = described?.paths?.[path]?.serverRelativeURL
    return {
      resources: discoveredResources(list, group, version),
      ...(description?.startsWith(`/openapi/v3/${path}`) && { description }),
    }
  }
}

function withVersion(group: ApiGroup, { group: name, version }: RemoteApi): ApiGroup {
  const entry = { groupVersion: apiVersionOf(name, version), version }
  const versions = [...group.versions.filter((other) => other.version !== version), entry]
  return { ...group, versions, preferredVersion: group.preferredVersion ?? entry }
}
