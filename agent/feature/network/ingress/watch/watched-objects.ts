import type { Client } from '../../../../../api/client/client.ts'
import type { Informer } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { configmaps, customresourcedefinitions, secrets } from '../../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Objects } from '../model/plan-input.ts'

/** A second reference to Secrets, for those whose certificates are parsed ahead of a plan. */
export const tlsSecrets = { ...secrets }

const rarelyRead = new Set<ResourceRef>([configmaps, secrets, customresourcedefinitions])

/** `before` is absent when the object was added or deleted. ConfigMaps and Secrets may have only their metadata. */
export type Changed = (ref: ResourceRef, object: KubernetesObject, before?: KubernetesObject) => void

/** An informer for each kind. Informers of custom kinds run while their CRDs are installed. */
export class WatchedObjects implements Objects {
  readonly #client: Client
  readonly #log: Logger
  readonly #informers = new Map<ResourceRef, { informer: Informer<KubernetesObject>; served: ResourceRef }>()
  readonly #custom = new Set<ResourceRef>()

  constructor(
    client: Client,
    readonly slicesOf: Objects['slicesOf'],
    log: Logger,
    private readonly changed: Changed,
  ) {
    this.#client = client
    this.#log = log
    this.follow(customresourcedefinitions)
  }

  follow(ref: ResourceRef, only: { namespace?: string; fieldSelector?: string } = {}, served = ref): void {
    const isFrugal = rarelyRead.has(ref)
    // Certificates and password files are cached by the identity of their Secret.
    const keepsRead = ref === secrets
    const informer = createInformer(this.#client, served, { ...only, isFrugal, keepsRead, log: this.#log })
    this.#informers.set(ref, { informer, served })
    const tell = (object: KubernetesObject, before?: KubernetesObject) => {
      if (ref === customresourcedefinitions) this.followCustom()
      else this.changed(ref, object, before)
    }
    informer.addHandler({
      metadataOnly: isFrugal,
      added: tell,
      deleted: tell,
      updated: (before, object) => tell(object, before),
    })
  }

  /** Watches each kind in its storage version, because earlier Gateway API releases have no `v1` of some kinds. */
  followCustom(...more: ResourceRef[]): void {
    for (const ref of more) this.#custom.add(ref)
    for (const ref of this.#custom) {
      const definition = this.get(customresourcedefinitions, `${ref.resource}.${ref.group}`)
      const isEstablished = definition?.status?.conditions?.some(
        ({ type, status }) => type === 'Established' && status === 'True',
      )
      const versions = isEstablished ? definition!.spec.versions.filter(({ served }) => served) : []
      const version = (versions.find(({ storage }) => storage) ?? versions[0])?.name
      const running = this.#informers.get(ref)
      if (running?.served.version === version) continue
      running?.informer.stop()
      this.#informers.delete(ref)
      if (version) this.follow(ref, {}, { ...ref, version })
      for (const object of running?.informer.list() ?? []) this.changed(ref, object)
    }
  }

  /** The reference with the served version, for writing objects of this kind. */
  served<T extends KubernetesObject>(ref: ResourceRef<T>): ResourceRef<T> {
    return (this.#informers.get(ref)?.served ?? ref) as ResourceRef<T>
  }

  /** Resolves when every informer has its first list, including informers started in the meantime. */
  async synced(): Promise<void> {
    // An informer that is stopped in the meantime rejects, and is skipped.
    for (const { informer } of this.#informers.values()) await informer.synced().catch(() => {})
  }

  /** Whether the lists show all that this node has applied, also of kinds whose CRDs are not established yet. */
  get isComplete(): boolean {
    const isMissing = (ref: ResourceRef) =>
      !this.#informers.has(ref) && this.get(customresourcedefinitions, `${ref.resource}.${ref.group}`)
    return (
      ![...this.#custom].some(isMissing) && ![...this.#informers.values()].some(({ informer }) => informer.isBehind)
    )
  }

  list<T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string): T[] {
    return (this.#informers.get(ref)?.informer.list(namespace) ?? []) as T[]
  }

  get<T extends KubernetesObject>(ref: ResourceRef<T>, key: string): T | undefined {
    return this.#informers.get(ref)?.informer.get(key) as T | undefined
  }

  stop(): void {
    for (const { informer } of this.#informers.values()) informer.stop()
  }
}
