/**
 * The cluster-scoped objects that Helm has rendered for one site. Pure. scripts/payload/go/clients/cluster_objects.go writes them to a
 * ConfigMap, which the site's editors can write too. Only an approval of their digest makes them trusted.
 */
import { gunzipSync } from 'node:zlib'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ClusterRoleBinding, Subject } from '../../../../../api/schema/generated/types/rbac-v1.ts'
import { SetAside } from '../../../../framework/object-work/budget.ts'
import { quarantine } from '../../../../framework/object-work/quarantine.ts'
import { digestOf, isMapping } from '../../../applications/manifests/index.ts'
import { StackError } from '../shared/stack.ts'

export const proposalName = 'skein-cluster-objects'
/** The leader sets it on the ConfigMap, and Helm then continues. */
export const installedAnnotation = 'skein.local/installed'

const namespaceVariable = '$(SITE_NAMESPACE)'
const maxBytes = 16 * 2 ** 20
const maxObjects = 200
/** They change with each version of a chart, which would then need an approval. */
const versionLabels = ['helm.sh/chart', 'app.kubernetes.io/version', 'chart']

export interface Proposal {
  /** With a variable in place of the site's namespace, so that they are the same in all sites. */
  objects: ApiObject[]
  digest: string
}

export const titleOf = ({ kind, metadata }: ApiObject): string => `${kind} ${metadata.name}`

export const isBinding = ({ apiVersion, kind }: ApiObject): boolean =>
  apiVersion === 'rbac.authorization.k8s.io/v1' && kind === 'ClusterRoleBinding'

function mapText<T>(value: T, change: (text: string) => string): T {
  if (typeof value === 'string') return change(value) as T
  if (Array.isArray(value)) return value.map((item) => mapText(item, change)) as T
  if (!isMapping(value)) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, mapText(item, change)])) as T
}

function contentOf({ apiVersion, kind, metadata, status: _, ...fields }: ApiObject): ApiObject {
  if (![apiVersion, kind, metadata?.name].every((text) => typeof text === 'string'))
    throw new Error('an object needs apiVersion, kind and metadata.name')
  const some = (entries: [string, string][]) => (entries.length > 0 ? Object.fromEntries(entries) : undefined)
  const labels = some(Object.entries(metadata.labels ?? {}).filter(([key]) => !versionLabels.includes(key)))
  // Helm's annotations would let a release adopt the object, or name its template.
  const annotations = some(Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.includes('helm.sh/')))
  return { apiVersion, kind, metadata: { name: metadata.name, labels, annotations }, ...fields }
}

/** Replaces the namespace, except inside a longer word. */
const withVariable = (text: string, namespace: string): string =>
  text.replaceAll(namespace, (found, at: number) =>
    /[a-z0-9]/.test(`${text[at - 1] ?? ''}${text[at + found.length] ?? ''}`) ? found : namespaceVariable,
  )

const usesNamespace = (value: unknown): boolean => JSON.stringify(value ?? null).includes(namespaceVariable)

function refusalOf(object: ApiObject, all: readonly ApiObject[]): string | undefined {
  if (object.apiVersion === 'v1' && object.kind === 'Namespace') return 'is a namespace, but each site has only its own'
  // Only the ServiceAccounts of several sites can be merged.
  const names = (subjects: unknown): unknown => [subjects].flat().map((one) => (one as Subject | undefined)?.name)
  const binding = { ...object, subjects: names(object.subjects) }
  if (!usesNamespace(object.metadata.name) && usesNamespace(isBinding(object) ? binding : object))
    return "refers to one site's namespace, so the sites cannot share it"
  // Otherwise the name of a namespace could choose the role.
  const role = isBinding(object) ? (object as unknown as ClusterRoleBinding).roleRef?.name : undefined
  if (usesNamespace(role) && !all.some((one) => titleOf(one) === `ClusterRole ${role}`))
    return 'refers to a ClusterRole that is named after the namespace, and is not in the chart'
  return undefined
}

function parse({ metadata, binaryData }: ConfigMap): Proposal | string {
  const packed = Buffer.from(binaryData?.['objects.json.gz'] ?? '', 'base64')
  const rendered: ApiObject[] = JSON.parse(gunzipSync(packed, { maxOutputLength: maxBytes }).toString())
  if (rendered.length > maxObjects) return `the limit is ${maxObjects} cluster-scoped objects`
  const objects = rendered
    .map((one) => mapText(contentOf(one), (text) => withVariable(text, metadata!.namespace!)))
    .sort((a, b) => (titleOf(a) < titleOf(b) ? -1 : 1))
  for (const object of objects) {
    const refusal = refusalOf(object, objects)
    if (refusal) return `${titleOf(object)} ${refusal}: leave it out of the stack, and install it separately`
  }
  return { objects, digest: digestOf(objects) }
}

const parsed = new WeakMap<ConfigMap, Proposal | string>()

/** Throws StackError if the objects cannot be installed. */
export function readProposal(configMap: ConfigMap): Proposal {
  const result = parsed.get(configMap) ?? quarantine.run(configMap, () => parse(configMap))
  if (result instanceof SetAside) throw new StackError(`the ConfigMap ${proposalName}: ${result.message}`)
  parsed.set(configMap, result)
  if (typeof result === 'string') throw new StackError(result)
  return result
}

export const isInstalled = ({ metadata }: ConfigMap): boolean =>
  metadata?.annotations?.[installedAnnotation] !== undefined

export const objectsFor = ({ objects }: Proposal, namespace: string): ApiObject[] =>
  mapText(objects, (text) => text.replaceAll(namespaceVariable, namespace))

/** A shared binding keeps the subjects that the other sites have added. */
export function mergedSubjects(wanted: Subject[], stored: Subject[], otherSites: readonly string[]): Subject[] {
  const keyOf = ({ kind, namespace, name }: Subject): string => JSON.stringify([kind, namespace, name])
  const all = [...stored.filter(({ namespace = '' }) => otherSites.includes(namespace)), ...wanted]
  return [...new Map(all.map((one) => [keyOf(one), one])).values()].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}
