import { customresourcedefinitions, validatingadmissionpolicies } from '../../../api/schema/generated/resources.ts'
import type {
  ParamKind,
  ValidatingAdmissionPolicy,
} from '../../../api/schema/generated/types/admissionregistration-v1.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import { parseApiVersion, resourcesServed } from '../../../api/schema/resource.ts'
import { schemaFor } from '../../../api/schema/schema.ts'
import { kindType } from '../../../api/schema/validation/admissionregistration/kind-type.ts'
import { type TypedKind, typeWarnings } from '../../../api/schema/validation/admissionregistration/type-check.ts'
import { celTypeOf } from '../../../api/schema/validation/structural/cel-type.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { type ControllerDefinition, reads, watch } from '../controller-runtime/controller.ts'
import { nameOf } from '../object/meta.ts'

/**
 * Type-checks each generation of a ValidatingAdmissionPolicy against the kinds that it matches, and reports the results
 * in its status.
 * Source: pkg/controller/validatingadmissionpolicystatus.
 */
export function policyStatusController({ informers }: ControlContext): ControllerDefinition {
  const policies = informers.of(validatingadmissionpolicies)
  const definitions = informers.of(customresourcedefinitions)
  const kinds = (isMeant: (one: Named) => boolean) =>
    builtIn(isMeant) ?? definitions.list().flatMap((one) => customKind(one, isMeant) ?? [])[0]
  const kindOf = (group: string, version: string, resource: string) =>
    kinds((one) => one.group === group && one.version === version && one.resource === resource)
  const paramType = ({ apiVersion = '', kind }: ParamKind) => {
    const { group, version } = parseApiVersion(apiVersion)
    return kinds((one) => one.group === group && one.version === version && one.kind === kind)?.type
  }
  return {
    name: 'validatingadmissionpolicy-status-controller',
    watches: [watch(validatingadmissionpolicies, (policy) => [nameOf(policy)]), reads(customresourcedefinitions)],
    async reconcile(key, writer) {
      const policy: ValidatingAdmissionPolicy | undefined = policies.get(key)
      const { generation = 0 } = policy?.metadata ?? {}
      if (!policy || generation <= (policy.status?.observedGeneration ?? 0)) return undefined
      const expressionWarnings = typeWarnings(policy.spec ?? {}, kindOf, paramType)
      const typeChecking = expressionWarnings.length > 0 ? { expressionWarnings } : {}
      const status = { ...policy.status, observedGeneration: generation, typeChecking }
      await writer.updateStatus(validatingadmissionpolicies, { ...policy, status })
      return undefined
    },
  }
}

type Named = Omit<TypedKind, 'type'> & { resource: string }

function builtIn(isMeant: (one: Named) => boolean): TypedKind | undefined {
  const found = resourcesServed().find(isMeant)
  const schema = found && schemaFor(found.group, found.version, found.kind)
  return schema && { group: found.group, version: found.version, kind: found.kind, type: kindType(schema) }
}

function customKind({ spec }: CustomResourceDefinition, isMeant: (one: Named) => boolean): TypedKind | undefined {
  if (!spec) return undefined
  const { group, names, versions } = spec
  const of = { group, kind: names.kind, resource: names.plural }
  const version = versions.find(({ name }) => isMeant({ ...of, version: name }))
  const schema = version?.schema?.openAPIV3Schema
  const type = schema && celTypeOf(schema, true, new Map())
  return type && { group, version: version!.name, kind: names.kind, type }
}
