import type { Client } from '../../../api/client/client.ts'
import type { Informer } from '../../../api/client/informer.ts'
import { createInformer, keyOf } from '../../../api/client/reflector.ts'
import { customresourcedefinitions } from '../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import { resourcesServed } from '../../../api/schema/resource.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { KubernetesObject, ResourceRef } from '../object/types.ts'

const bulkyKinds = new Set(['ConfigMap', 'Secret', 'Event', 'CustomResourceDefinition'])

/** Resources that are large or numerous, and of which controllers read little except the metadata. */
function isBulky({ group, kind }: ResourceRef): boolean {
  return bulkyKinds.has(kind) || !resourcesServed().some((one) => one.group === group)
}

function withoutSchemas({ metadata, spec, status }: CustomResourceDefinition): CustomResourceDefinition {
  const { annotations: _annotations, managedFields: _managedFields, ...brief } = metadata ?? {}
  const versions = spec.versions.map(({ name, served, storage }) => ({ name, served, storage }))
  return { metadata: brief, spec: { ...spec, versions }, status }
}

const informerName = ({ group, version, resource }: ResourceRef): string => `${group}/${version}/${resource}`

/** One informer per resource, shared by all controllers of this leader. */
export class Informers {
  #client: Client
  #log: Logger
  #random: () => number
  #informers = new Map<string, Informer<KubernetesObject>>()
  #indexes = new Map<string, Set<string>>()
  #crdOutlines = new Map<string, CustomResourceDefinition>()
  /** By the name of a CRD that does not exist. */
  #awaitedCrds = new Map<string, PromiseWithResolvers<void>>()

  constructor(client: Client, log: Logger, random: () => number) {
    this.#client = client
    this.#log = log
    this.#random = random
  }

  /** Started by the first call. */
  of<T extends KubernetesObject>(ref: ResourceRef<T>): Informer<T> {
    const name = informerName(ref)
    const known = this.#informers.get(name)
    if (known) return known as unknown as Informer<T>
    const made = createInformer(this.#client, ref, {
      log: this.#log,
      random: this.#random,
      isFrugal: isBulky(ref),
      untilDefined: () => this.#untilDefined(ref),
    })
    this.#informers.set(name, made as unknown as Informer<KubernetesObject>)
    // The first handler, so that the others see current outlines.
    if (name === informerName(customresourcedefinitions)) this.#followCrds()
    return made
  }

  /** All CRDs with their names, versions and status, but without their schemas, which are expensive to parse. */
  crdOutlines(): CustomResourceDefinition[] {
    this.of(customresourcedefinitions)
    return [...this.#crdOutlines.values()]
  }

  /** Keeps the informer of a deleted CRD from polling for the rest of the term. */
  async #untilDefined({ group, resource }: ResourceRef): Promise<void> {
    const name = `${resource}.${group}`
    if (!this.ifStarted(customresourcedefinitions) || this.#crdOutlines.has(name)) return
    if (!this.#awaitedCrds.has(name)) this.#awaitedCrds.set(name, Promise.withResolvers())
    await this.#awaitedCrds.get(name)!.promise
  }

  #followCrds(): void {
    const set = (crd: CustomResourceDefinition) => {
      const name = keyOf(crd)
      this.#crdOutlines.set(name, withoutSchemas(crd))
      this.#awaitedCrds.get(name)?.resolve()
      this.#awaitedCrds.delete(name)
    }
    this.of(customresourcedefinitions).addHandler({
      added: set,
      updated: (_, crd) => set(crd),
      deleted: (crd) => this.#crdOutlines.delete(keyOf(crd)),
    })
  }

  /** For a custom resource that may not be served, which an informer would poll for. */
  ifStarted<T extends KubernetesObject>(ref: ResourceRef<T>): Informer<T> | undefined {
    return this.#informers.has(informerName(ref)) ? this.of(ref) : undefined
  }

  /** The informer, with an index of this name; the first function given for a name stays. */
  indexed<T extends KubernetesObject>(
    ref: ResourceRef<T>,
    index: string,
    valuesOf: (object: T) => string[],
  ): Informer<T> {
    const informer = this.of(ref)
    const name = informerName(ref)
    const known = this.#indexes.get(name) ?? new Set()
    this.#indexes.set(name, known)
    if (!known.has(index)) {
      known.add(index)
      informer.addIndex(index, valuesOf)
    }
    return informer
  }

  stop(): void {
    for (const informer of this.#informers.values()) informer.stop()
  }
}
