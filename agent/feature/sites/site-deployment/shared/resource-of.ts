import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { CustomResourceDefinition } from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import { parseApiVersion, resourcesServed } from '../../../../../api/schema/resource.ts'

/** The resource of a built-in kind, or of one of these CRDs. */
export function resourceOf(
  { apiVersion, kind }: { apiVersion: string; kind: string },
  crds: readonly Pick<CustomResourceDefinition, 'spec'>[] = [],
): ResourceRef | undefined {
  const { group, version } = parseApiVersion(apiVersion)
  const builtIn = resourcesServed().find((one) => one.group === group && one.version === version && one.kind === kind)
  if (builtIn) return builtIn
  const crd = crds.find(({ spec }) => spec.group === group && spec.names.kind === kind)
  return crd && { group, version, kind, resource: crd.spec.names.plural, namespaced: crd.spec.scope === 'Namespaced' }
}
