/** Finds the objects that hold the cluster's settings. Pure. */
import type { ApiObject, KubernetesObject } from '../../../../api/object/object.ts'
import { boundSiteOf, siteLabel } from '../../../../api/object/site.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { configmaps, namespaces, nodes, secrets } from '../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting, keyOf, nameOf } from '../../../control/object/meta.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import type { DeclaredObject, DeclaredState } from '../../../framework/state/declaration.ts'
import type { SettingsExport } from './rpc.ts'
import { tidy, userSetNames } from './tidy.ts'

/** A controller creates an object with an owner again. */
const isUsers = (object: ApiObject): boolean => !isDeleting(object) && !object.metadata.ownerReferences?.length

const metadataOf = ({ metadata }: KubernetesObject): Record<string, string> => ({
  ...metadata?.labels,
  ...metadata?.annotations,
})

function configMapOf({ namespace, name, exportedData }: DeclaredObject, view: ClusterView): ApiObject[] {
  const stored = view.get(configmaps, namespace, name)?.object as ConfigMap | undefined
  const data = exportedData ? exportedData(stored?.data, view) : stored?.data
  return data ? [tidy(configmaps, { metadata: { namespace, name }, ...stored, data } as ConfigMap)] : []
}

function secretKeysOf({ namespace, name, type }: DeclaredObject, view: ClusterView): string[] {
  return view
    .list(secrets, namespace)
    .filter((one) => (type ? one.type === type : nameOf(one) === name))
    .map(keyOf)
}

/** A label that an earlier release stored binds nothing, and must not do so in a new cluster. */
function tidyNamespace(stored: ApiObject): ApiObject {
  const { [siteLabel]: _, ...labels } = stored.metadata.labels ?? {}
  const site = boundSiteOf(stored)
  // Admission adds it when Flux applies the namespace.
  const { 'kustomize.toolkit.fluxcd.io/prune': prune, ...others } = stored.metadata.annotations ?? {}
  const isDefault = prune === 'disabled' && 'kustomize.toolkit.fluxcd.io/name' in labels
  const annotations = isDefault ? others : stored.metadata.annotations
  return tidy(namespaces, {
    metadata: { ...stored.metadata, annotations, labels: { ...labels, ...(site && { [siteLabel]: site }) } },
  })
}

function hasSettings(namespace: ApiObject): boolean {
  const all = metadataOf(namespace)
  // The SiteStack creates and binds it again.
  const isOfStack = nameOf(namespace) === `${all['skein.local/site-stack']}-${all[siteLabel]}`
  return userSetNames.Namespace.some((name) => name in all && !(name === siteLabel && isOfStack))
}

/** A Node in Git would come back after its server was removed. */
function nodeNotes(view: ClusterView): string[] {
  return view.list(nodes).flatMap((node) =>
    Object.entries(metadataOf(node))
      // Nodes set this value themselves.
      .filter(([name, value]) => userSetNames.Node.includes(name) && value !== 'true')
      .map(([name, value]) => `${name}=${JSON.stringify(value)} on the Node ${nameOf(node)}`),
  )
}

/** In an order that `kubectl apply` accepts. The same settings give the same result. */
export function collectSettings(
  declared: Pick<DeclaredState, 'objects' | 'settings'>,
  view: ClusterView,
  withSecrets: boolean,
): SettingsExport {
  const settings = declared.objects.filter(({ isManaged }) => !isManaged)
  const objects = settings.flatMap((one) => (one.kind === 'ConfigMap' ? configMapOf(one, view) : []))
  const secretKeys = new Set(settings.flatMap((one) => (one.kind === 'Secret' ? secretKeysOf(one, view) : [])))
  const confidential: ApiObject[] = []
  for (const declaration of declared.settings) {
    const { resource, exported = (one: KubernetesObject) => one, secrets: secretsOf, hasCredentials } = declaration
    for (const object of view.list(resource).flatMap((one) => (isUsers(one) && exported(one, view)) || [])) {
      const list = hasCredentials?.(object) ? confidential : objects
      list.push(tidy(resource, object))
      for (const key of secretsOf?.(object, view) ?? []) secretKeys.add(key)
    }
  }
  const needed = view
    .list(secrets)
    .filter((one) => secretKeys.has(keyOf(one)) && !isDeleting(one))
    .map((one) => tidy(secrets, one))
    .concat(confidential)
  const used = new Set([...objects, ...needed].map(({ metadata }) => metadata.namespace))
  used.delete(settingsNamespace)
  const spaces = view
    .list(namespaces)
    .filter((one) => !isDeleting(one))
    .map(tidyNamespace)
    .filter((one) => used.has(nameOf(one)) || hasSettings(one))
  const titleOf = (one: ApiObject): string => `${one.kind} ${keyOf(one)}`
  const inOrder = (some: ApiObject[]): ApiObject[] => some.sort((a, b) => (titleOf(a) < titleOf(b) ? -1 : 1))
  const omitted = inOrder(withSecrets ? [] : needed).map(
    (one) => `the ${titleOf(one)}${one.type ? ` of type ${one.type}` : ', which has a password'}`,
  )
  return {
    items: [spaces, withSecrets ? needed : [], objects].flatMap(inOrder),
    omitted: [...omitted, ...nodeNotes(view)],
  }
}
