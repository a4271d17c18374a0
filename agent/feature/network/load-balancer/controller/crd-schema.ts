/** Building blocks for the CRDs of MetalLB's kinds. */
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type {
  CustomResourceDefinition,
  JSONSchemaProps,
} from '../../../../../api/schema/generated/types/apiextensions-v1.ts'

type Schema = JSONSchemaProps

export const text: Schema = { type: 'string' }
export const count: Schema = { type: 'integer', format: 'int64' }
export const list = (items: Schema, description?: string): Schema => ({
  type: 'array',
  items,
  ...(description && { description }),
})
export const object = (properties: Record<string, Schema>, ...required: string[]): Schema => ({
  type: 'object',
  properties,
  ...(required.length > 0 && { required }),
})

const operator: Schema = { ...text, enum: ['In', 'NotIn', 'Exists', 'DoesNotExist'] }
export const selector = object({
  matchLabels: { type: 'object', additionalProperties: text },
  matchExpressions: list(object({ key: text, operator, values: list(text) }, 'key', 'operator')),
})

export const conditions = list(
  object({ type: text, status: text, reason: text, message: text, lastTransitionTime: text }),
)

export const advertisementScope = {
  ipAddressPools: list(text, 'Names of the pools. Without names or selectors, all pools are announced.'),
  ipAddressPoolSelectors: list(selector, 'Selects the pools by label.'),
  serviceSelectors: list(selector, 'Selects the Services whose addresses are announced; default: all.'),
  nodeSelectors: list(selector, 'Nodes that may announce the addresses; default: all.'),
}

export function definitionOf(
  { group, version, resource, kind }: ResourceRef,
  schema: Schema,
  columns: Record<string, string>,
): CustomResourceDefinition {
  const additionalPrinterColumns = Object.entries(columns).map(([name, jsonPath]) => ({
    name,
    type: 'string',
    jsonPath,
  }))
  const served = { name: version, served: true, storage: true, subresources: { status: {} }, additionalPrinterColumns }
  return {
    metadata: { name: `${resource}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural: resource },
      versions: [{ ...served, schema: { openAPIV3Schema: schema } }],
    },
  }
}
