import type { ApiObject } from '../../object/object.ts'
import type { UserInfo } from '../../object/user.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { ClusterView, ResourceDefinition } from '../../resource/definition.ts'
import type { GroupVersionKind } from '../../schema/schema.ts'

/** What webhooks and policies are told of a request. Upstream: admission.Attributes. */
export interface Attributes {
  operation: AdmissionRequest['operation']
  /** As the request names it. */
  definition: ResourceDefinition
  subresource: string
  /** Of its objects. */
  kind: GroupVersionKind
  /** A namespace's own is its name. */
  namespace: string
  name: string
  user: UserInfo
  isDryRun: boolean
  options: object | undefined
  /** Where its namespace is found. */
  view: ClusterView
}

export function attributesOf(request: AdmissionRequest): Attributes {
  const { operation, definition, subresource, name, context, options, view } = request
  const isNamespace = definition.group === '' && definition.resource === 'namespaces'
  return {
    operation,
    definition,
    subresource,
    name,
    view,
    kind: request.kind ?? kindOf(definition, subresource),
    namespace: isNamespace ? name : request.namespace,
    user: context.user,
    isDryRun: context.dryRun ?? false,
    options: options ?? optionsOf(request),
  }
}

/** Of what is written through this subresource. */
export function kindOf(definition: ResourceDefinition, subresource: string): GroupVersionKind {
  const through = definition.subresources.find(({ name }) => name === subresource)
  const { group, version, kind } = through ?? definition
  return { group, version, kind }
}

const optionKinds: Partial<Record<string, string>> = {
  CREATE: 'CreateOptions',
  UPDATE: 'UpdateOptions',
  DELETE: 'DeleteOptions',
}

function optionsOf({ operation, context: { fieldManager, dryRun } }: AdmissionRequest): object | undefined {
  const kind = optionKinds[operation]
  if (!kind) return undefined
  const given = { ...(fieldManager ? { fieldManager } : {}), ...(dryRun ? { dryRun: ['All'] } : {}) }
  return { kind, apiVersion: 'meta.k8s.io/v1', ...given }
}

/** The object's labels, wherever it has none. */
export function labelsOf(object: ApiObject | undefined): Record<string, string> {
  return object?.metadata?.labels ?? {}
}
