/** Reduces a stored object to what a user would write. Pure. */
import type { ApiObject, KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { apiVersionOf } from '../../../control/object/meta.ts'

/** Skein's labels and annotations that users set. A test compares them with the reference. */
export const userSetNames = {
  Namespace: [
    'device.skein/allowed',
    'skein.local/alerts',
    'skein.local/allowed-addresses',
    'skein.local/allowed-hosts',
    'skein.local/allowed-ports',
    'skein.local/allowed-priority-classes',
    'skein.local/autonomy',
    'skein.local/ingress-budget',
    'skein.local/ingress-destinations',
    'skein.local/protect',
    'skein.local/site',
  ],
  Node: ['skein.local/helm', 'skein.local/ingress', 'skein.local/ingress-namespaces', 'skein.local/mirror-namespaces'],
  others: ['skein.local/import-routes', 'skein.local/pod-clients', 'skein.local/prefer-mirror'],
}

/** Skein sets these, and needs them to recognize the object in another cluster. */
const ownerMarks = ['skein.local/bgp-peer', 'skein.local/compose-project', 'skein.local/site-stack']
const keptOwnNames = new Set([...userSetNames.Namespace, ...userSetNames.others, ...ownerMarks])
const ownName = /^[^/]*\bskein(\.local)?\//
/** The records of kubectl, Helm, Flux, Argo CD and the API server. */
const toolName =
  /^(kubectl\.kubernetes\.io\/|meta\.helm\.sh\/|\w+\.toolkit\.fluxcd\.io\/name(space)?$|argocd\.argoproj\.io\/tracking-id$|kubernetes\.io\/metadata\.name$)/

function userEntries(all: Record<string, string> = {}): Record<string, string> | undefined {
  const kept = Object.entries(all).filter(([name]) =>
    ownName.test(name) ? keptOwnNames.has(name) : !toolName.test(name),
  )
  return kept.length > 0 ? Object.fromEntries(kept) : undefined
}

/** The order of stored fields depends on the client that wrote them. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted)
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value
  const entries = Object.entries(value).filter(([, field]) => field !== undefined)
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, field]) => [name, sorted(field)]))
}

export function tidy(ref: ResourceRef, object: KubernetesObject): ApiObject {
  const { apiVersion: _version, kind: _kind, status: _status, metadata: stored, ...fields } = object as ApiObject
  const { name, namespace, labels, annotations } = stored
  const metadata = {
    name,
    namespace,
    labels: sorted(userEntries(labels)),
    annotations: sorted(userEntries(annotations)),
  }
  return { apiVersion: apiVersionOf(ref), kind: ref.kind, metadata, ...(sorted(fields) as object) } as ApiObject
}
