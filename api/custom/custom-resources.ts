import type { Revision } from '../../mesh/store/store.ts'
import type { Item } from '../resource/cache/item.ts'
import { resourcePrefix } from '../resource/cache/key.ts'
import type { ResourceDefinition } from '../resource/definition.ts'
import type { Registry } from '../resource/registry.ts'
import { conform } from '../schema/conform.ts'
import type { CustomResourceDefinition } from '../schema/generated/types/apiextensions-v1.ts'
import { schemaOf } from '../schema/schema.ts'
import { type ConvertByWebhook, type CrdLifecycle, servedVersions } from './served.ts'
import { withoutSchemas } from './without-schemas.ts'

const decoder = new TextDecoder()
const definitionsRef = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' }

/** Drops empty lists, for example, so that a stand-in has the same OpenAPI document as its stored CRD. */
function asStored(crd: CustomResourceDefinition): CustomResourceDefinition {
  return conform(crd, schemaOf('apiextensions-v1', 'CustomResourceDefinition')!)
    .object as unknown as CustomResourceDefinition
}

/** The last seen state of a stored CRD. */
interface Followed {
  seen: Revision
  revision: string
  life: CrdLifecycle
  served: ResourceDefinition[]
}

/**
 * Serves the custom resources of the stored CRDs from this node's cache, even when no other node is reachable. The
 * leader decides on each CRD's accepted names and Established condition.
 */
export class CustomResources {
  readonly #registry: Registry
  readonly #followed = new Map<string, Followed>()
  readonly #standIns = new Map<string, ResourceDefinition[]>()
  readonly #stop: () => void

  /** @param standIns CRDs whose kinds are served while no stored CRD of their name is established */
  constructor(registry: Registry, standIns: readonly CustomResourceDefinition[] = []) {
    this.#registry = registry
    for (const crd of standIns) {
      const options = { read: () => asStored(crd), revision: 'stand-in', since: 0, life: { isTerminating: false } }
      this.#standIns.set(crd.metadata!.name!, servedVersions(crd, { ...options, convert: this.#convert }))
      this.#replace(crd.metadata!.name!, [], [])
    }
    const cache = registry.cache.of(resourcePrefix(definitionsRef))
    const look = () => {
      for (const item of cache.values()) {
        if (this.#followed.get(item.name)?.seen !== item.revision) this.#tryFollow(item, (key) => cache.get(key))
      }
      for (const name of this.#followed.keys()) {
        if (!cache.get(cache.prefix + name)) this.#forget(name)
      }
    }
    this.#stop = cache.listen(look)
    look()
  }

  readonly #convert: ConvertByWebhook = async (...conversion) => {
    // Few definitions have a webhook.
    const { convertByWebhook } = await import('../webhook/conversion.ts')
    return await convertByWebhook(this.#registry, ...conversion)
  }

  stop(): void {
    this.#stop()
  }

  /** Older releases may have stored an invalid CRD, which must not affect other CRDs. */
  #tryFollow(item: Item, newest: (key: string) => Item | undefined): void {
    try {
      this.#follow(item, newest)
    } catch (error) {
      const known = this.#followed.get(item.name) ?? { revision: '', life: { isTerminating: false }, served: [] }
      this.#followed.set(item.name, { ...known, seen: item.revision })
      this.#registry.log.warn('a CRD cannot be served in its current form', {
        definition: item.name,
        error: String(error),
      })
    }
  }

  #follow(item: Item, newest: (key: string) => Item | undefined): void {
    // Plain JSON.parse is enough: 64-bit integers occur only in the schemas.
    const definition = JSON.parse(decoder.decode(withoutSchemas(item.value))) as CustomResourceDefinition
    const { metadata = {}, status } = definition
    const isEstablished = status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True')
    if (!isEstablished) {
      this.#forget(item.name)
      this.#followed.set(item.name, { seen: item.revision, revision: '', life: { isTerminating: false }, served: [] })
      return
    }
    const isTerminating = metadata.deletionTimestamp !== undefined
    // A deletion increments the generation but does not change how the objects are served.
    const generation = (metadata.generation ?? 0) - (isTerminating ? 1 : 0)
    const names = Bun.hash(JSON.stringify(status?.acceptedNames)).toString(36)
    const revision = `${metadata.uid}-${generation}-${names}`
    const known = this.#followed.get(item.name)
    if (known?.revision === revision) {
      known.seen = item.revision
      known.life.isTerminating = isTerminating
      return
    }
    const life = { isTerminating }
    const read = () => (newest(item.key) ?? item).object as unknown as CustomResourceDefinition
    const served = servedVersions(definition, { read, revision, since: item.revision, life, convert: this.#convert })
    this.#replace(item.name, known?.served ?? [], served)
    this.#followed.set(item.name, { seen: item.revision, revision, life, served })
  }

  #forget(name: string): void {
    this.#replace(name, this.#followed.get(name)?.served ?? [], [])
    this.#followed.delete(name)
  }

  #replace(name: string, stored: ResourceDefinition[], served: ResourceDefinition[]): void {
    const registry = this.#registry
    const standIns = this.#standIns.get(name) ?? []
    const now = served.length > 0 ? served : standIns
    const before = [...stored, ...standIns].filter((one) => !now.includes(one))
    for (const resource of now) {
      const present = registry.resource(resource.group, resource.version, resource.resource)
      // A CRD cannot replace a built-in resource.
      if (!present || before.includes(present as ResourceDefinition)) registry.define(resource)
    }
    for (const resource of before) {
      if (registry.serves(resource)) registry.remove(resource.group, resource.version, resource.resource)
    }
  }
}
