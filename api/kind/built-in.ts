import type { Conversion, ResourceDefinition } from '../resource/definition.ts'
import type { ServedResource } from '../resource/definitions.ts'
import { emptyObject } from '../schema/conform.ts'
import { applyDefaults } from '../schema/default/default.ts'
import { type Resource, resourcesServed } from '../schema/resource.ts'
import { schemaFor } from '../schema/schema.ts'
import { validateObject, validateObjectStatus, validateObjectUpdate } from '../schema/validation/validation.ts'
import { warnOf } from '../schema/warning/warning.ts'
import { conversions } from './conversion.ts'
import type { ServiceRanges } from './service/allocation.ts'
import { builtInStrategies } from './strategies.ts'

/** Kinds that are answered without being stored. */
const virtual = new Set([
  '/bindings',
  '/componentstatuses',
  'authentication.k8s.io/selfsubjectreviews',
  'authentication.k8s.io/tokenreviews',
  'authorization.k8s.io/localsubjectaccessreviews',
  'authorization.k8s.io/selfsubjectaccessreviews',
  'authorization.k8s.io/selfsubjectrulesreviews',
  'authorization.k8s.io/subjectaccessreviews',
])

/** Served in several versions or groups, stored in one. */
const storedAs: Record<string, ResourceDefinition['storage']> = {
  'events.k8s.io/events': { group: '', version: 'v1' },
  'autoscaling/horizontalpodautoscalers': { group: 'autoscaling', version: 'v2' },
  // Existing objects are stored in this version.
  'certificates.k8s.io/clustertrustbundles': { group: 'certificates.k8s.io', version: 'v1beta1' },
  'certificates.k8s.io/podcertificaterequests': { group: 'certificates.k8s.io', version: 'v1beta1' },
}

/** All built-in resources, in order of preference. */
export function builtInResources(ranges: ServiceRanges): ServedResource[] {
  const strategies = builtInStrategies(ranges)
  return resourcesServed().map((resource) =>
    virtual.has(`${resource.group}/${resource.resource}`)
      ? { ...resource, storage: undefined }
      : define(resource, strategies),
  )
}

function define(resource: Resource, strategies: ReturnType<typeof builtInStrategies>): ResourceDefinition {
  const name = `${resource.group}/${resource.resource}`
  const storage = storedAs[name] ?? { group: resource.group, version: resource.version }
  // Events have the form of core, and are held to what their own group asks.
  const checkedAs = { group: resource.group, version: storage.version, kind: resource.kind }
  return {
    ...resource,
    storage,
    conversion: conversionOf(resource),
    strategy: strategies.get(name) ?? {},
    emptyStatus: () => emptyStatus(resource),
    setDefaults: (object) => applyDefaults(object, storage.group, storage.version, resource.kind),
    validate: (object, current) => validateObject(object, checkedAs, resource.namespaced, current),
    validateUpdate: (object, current) => validateObjectUpdate(object, current, checkedAs),
    validateStatusUpdate: (object, current) => validateObjectStatus(object, current, checkedAs),
    warnOf: (object, warn, current) => warnOf(object, { ...storage, kind: resource.kind }, warn, current),
  }
}

/** What the stored form always has is filled in before, by the rules of the served one. */
function conversionOf({ group, version, resource, kind }: Resource): Conversion | undefined {
  const own = conversions[`${group}/${version}/${resource}`]
  if (!own) return undefined
  return {
    toServed: own.toServed,
    toStored(object) {
      applyDefaults(object, group, version, kind)
      return own.toStored(object)
    },
  }
}

function emptyStatus({ group, version, kind, subresources }: Resource): Record<string, unknown> | undefined {
  if (!subresources.some((subresource) => subresource.name === 'status')) return undefined
  const schema = schemaFor(group, version, kind)?.properties.get('status')?.schema
  return schema && emptyObject(schema)
}
