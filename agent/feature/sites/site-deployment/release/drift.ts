/** Compares a site's objects with the release that Helm has recorded in its namespace. */

import { gunzipSync } from 'node:zlib'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import type { ApiObject, KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  configmaps,
  ingresses,
  persistentvolumeclaims,
  secrets,
  serviceaccounts,
  services,
} from '../../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { isDeleting, keyFor, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { SetAside } from '../../../../framework/object-work/budget.ts'
import { quarantine } from '../../../../framework/object-work/quarantine.ts'
import { type ManifestObject, parseManifest } from '../../../applications/manifests/index.ts'
import { isInstalled, objectsFor, proposalName, readProposal, titleOf } from '../cluster-objects/proposal.ts'
import { resourceOf } from '../shared/resource-of.ts'
import { StackError } from '../shared/stack.ts'
import { firstDifference } from './difference.ts'
import { isOfRelease } from './marks.ts'
import { workloadKinds } from './workloads.ts'

export interface Drift {
  /** The hash of the HelmChart's inputs that the release has. Absent if there is no release. */
  inputs?: string
  /** Such as `Deployment till`. Absent unless the whole release was read. */
  declared?: Set<string>
  missing: { kind: string; name: string }[]
  /** Such as `Deployment till (spec.replicas)`. It never has a value, which may be a secret. */
  changed: string[]
  /** Such as `configmaps/prices`. */
  changedConfiguration?: string[]
  /** When to compare again, if the release has kinds whose changes cause no event. */
  expiresMs?: number
}

export const noDrift: Drift = { missing: [], changed: [] }

export const watchedKinds: readonly ResourceRef[] = [
  configmaps,
  secrets,
  services,
  serviceaccounts,
  ingresses,
  persistentvolumeclaims,
  ...workloadKinds.map(({ ref }) => ref),
]

const unwatchedMs = 600_000
/** The namespace's editors can write the release's Secret. */
const maxReleaseBytes = 16 * 2 ** 20
const maxObjects = 2000
const releaseIndex = 'deployed-release'

function deployedRelease(secret: KubernetesObject): string[] {
  const { owner, status, name } = secret.metadata?.labels ?? {}
  return owner === 'helm' && status === 'deployed' ? [`${namespaceOf(secret)}/${name}`] : []
}

/** Undefined stands for a document that Helm accepts, but this reader does not. */
function objectsOf({ data }: Secret): (ManifestObject | undefined)[] {
  const packed = Buffer.from(Buffer.from(data?.release ?? '', 'base64').toString(), 'base64')
  const { manifest = '' } = JSON.parse(gunzipSync(packed, { maxOutputLength: maxReleaseBytes }).toString())
  const objects = (manifest as string).split(/^---$/m, maxObjects).flatMap((text): (ManifestObject | undefined)[] => {
    try {
      return parseManifest(Buffer.from(text)).objects
    } catch {
      // Its objects are not compared.
      return [undefined]
    }
  })
  return objects.length < maxObjects - 1 ? objects : [...objects.slice(0, maxObjects), undefined]
}

/** Keeps each site's result until one of its release's objects changes. */
export class DriftCache {
  readonly #context: ControlContext
  readonly #results = new Map<string, { known?: Drift }>()

  constructor(context: ControlContext) {
    this.#context = context
    context.informers.of(secrets).addIndex(releaseIndex, deployedRelease, { metadataOnly: true })
  }

  /** To be called for each event of `watchedKinds`. An object that was restored by hand lacks Helm's annotation. */
  changed(ref: ResourceRef, object: KubernetesObject): void {
    const result = this.#results.get(namespaceOf(object))
    const isDeclared = result?.known?.declared?.has(`${ref.kind} ${nameOf(object)}`)
    if (!result?.known || isDeclared || isOfRelease(object) || deployedRelease(object).length > 0)
      this.#results.delete(namespaceOf(object))
  }

  async of(namespace: string, release: string): Promise<Drift> {
    const known = this.#results.get(namespace)?.known
    if (known && this.#context.clock.nowMs() < (known.expiresMs ?? Infinity)) return known
    // An event during the comparison removes this entry.
    const result: { known?: Drift } = {}
    this.#results.set(namespace, result)
    result.known = await this.#compare(namespace, release)
    return result.known
  }

  async #compare(namespace: string, release: string): Promise<Drift> {
    const { informers, clock } = this.#context
    const secret = informers.of(secrets).byIndex(releaseIndex, `${namespace}/${release}`).at(-1)
    if (!secret) return noDrift
    const objects = quarantine.run(secret, () => objectsOf(secret))
    if (objects instanceof SetAside) return noDrift
    const drift: Drift = { inputs: secret.metadata!.labels!['skein.local/helm-inputs'], missing: [], changed: [] }
    const read = objects.filter((one) => one !== undefined)
    if (read.length === objects.length) drift.declared = new Set(read.map(({ kind, name }) => `${kind} ${name}`))
    for (const { apiVersion, kind, name, body, namespace: own = namespace } of read) {
      const ref = resourceOf({ apiVersion, kind }, informers.crdOutlines())
      if (own !== namespace || ref?.namespaced === false) continue
      if (!watchedKinds.some((one) => one.kind === kind && one.group === ref?.group))
        drift.expiresMs = clock.nowMs() + unwatchedMs
      const live = ref && (await this.#read(ref, namespace, name))
      const path = live && firstDifference(body, live)
      if (!live || isDeleting(live)) drift.missing.push({ kind, name })
      else if (path) drift.changed.push(`${kind} ${name} (${path})`)
      if (path && (kind === configmaps.kind || kind === secrets.kind))
        drift.changedConfiguration = [...(drift.changedConfiguration ?? []), `${ref!.resource}/${name}`]
    }
    for (const object of this.#clusterObjects(namespace)) {
      const ref = resourceOf(object, informers.crdOutlines())
      drift.expiresMs = clock.nowMs() + unwatchedMs
      if (ref?.namespaced !== false) continue
      // All sites add to the subjects of a binding.
      const { subjects: _, ...body } = JSON.parse(JSON.stringify(object))
      const live = await this.#read(ref, undefined, nameOf(object))
      const path = live && firstDifference(body, live)
      if (!live) drift.missing.push({ kind: object.kind, name: nameOf(object) })
      else if (path) drift.changed.push(`${titleOf(object)} (${path})`)
    }
    return drift
  }

  #clusterObjects(namespace: string): ApiObject[] {
    const request = this.#context.informers.of(configmaps).get(keyFor(namespace, proposalName))
    try {
      return request && isInstalled(request) ? objectsFor(readProposal(request), namespace) : []
    } catch (error) {
      // Somebody has edited the ConfigMap. Helm's next run replaces it.
      if (error instanceof StackError) return []
      throw error
    }
  }

  async #read(ref: ResourceRef, namespace: string | undefined, name: string): Promise<KubernetesObject | undefined> {
    return await this.#context.client.resource(ref, namespace).get(name, { resourceVersion: '0' }).catch(ignoreNotFound)
  }
}
