import { type ApiObject, valueAt } from '../../../../../api/object/object.ts'
import { maxReasonLength } from '../../../../../api/object/trailers.ts'
import { parsedObject } from './stored-object.ts'

/** The annotations in which users give the reason for a change. */
export const reasonAnnotations = ['skein.local/message', 'kubernetes.io/change-cause']

/** The value of each of `reasonAnnotations`. Empty if a byte search finds none of them, which avoids parsing. */
export function reasonsIn(value: Uint8Array | null | undefined): (string | undefined)[] {
  const bytes = value && Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  if (!reasonAnnotations.some((name) => bytes?.includes(name))) return []
  const annotations = parsedObject(value)?.metadata.annotations
  return reasonAnnotations.map((name) => annotations?.[name]?.slice(0, maxReasonLength))
}

/** A tool that applies from Git, and records the current commit in one of its own objects. */
interface GitOpsTool {
  resource: string
  /** The namespace and name of that object. `user` is the user that the tool wrote as. */
  sourceOf(applied: ApiObject['metadata'], user: string): [string | undefined, string | undefined]
  commitOf(source: ApiObject): unknown
}

function flux(resource: string, group: string): GitOpsTool {
  return {
    resource: `${resource}.${group}`,
    sourceOf: ({ labels = {} }) => [labels[`${group}/namespace`], labels[`${group}/name`]],
    commitOf: ({ status }) => status?.lastAttemptedRevision,
  }
}

const argo: GitOpsTool = {
  resource: 'applications.argoproj.io',
  sourceOf({ annotations = {}, labels = {} }, user) {
    const tracked = annotations['argocd.argoproj.io/tracking-id']?.split(':')[0]
    // NAMESPACE_NAME for an Application outside Argo CD's own namespace.
    const parts = (tracked ?? labels['app.kubernetes.io/instance'])?.split('_') ?? []
    return [parts.at(-2) ?? user.split(':')[2], parts.at(-1)]
  },
  commitOf(application) {
    const sync = valueAt(application, ['status', 'operationState', 'operation', 'sync'])
    return valueAt(sync, ['revision']) ?? valueAt(sync, ['revisions', '0'])
  },
}

/** By the field manager that each writes as. */
export const gitOpsTools = new Map<string | undefined, GitOpsTool>([
  ['kustomize-controller', flux('kustomizations', 'kustomize.toolkit.fluxcd.io')],
  ['helm-controller', flux('helmreleases', 'helm.toolkit.fluxcd.io')],
  ['argocd-controller', argo],
])
