import type { Revision } from '../../mesh/store/store.ts'
import type { ApiObject } from '../object/object.ts'
import { forbidden } from '../object/status.ts'
import type { Conversion, ResourceDefinition, ScalePaths, Strategy } from '../resource/definition.ts'
import { atPath, type SelectableFields } from '../resource/selection/filter.ts'
import type {
  CustomResourceConversion,
  CustomResourceDefinition,
  CustomResourceDefinitionVersion,
  CustomResourceSubresources,
} from '../schema/generated/types/apiextensions-v1.ts'
import type { Subresource } from '../schema/resource.ts'
import type { Schema } from '../schema/schema.ts'
import type { JsonSchema } from '../schema/validation/structural/schema.ts'
import { fillDefaults, maxDefaultedBytes } from './default.ts'
import { deprecationOf } from './deprecation.ts'
import { customPrinter } from './printer.ts'
import { type CustomRules, validateCustom, validateCustomStatus } from './validate.ts'
import { listSchema, type ReadCrd, versionSchema } from './version-schema.ts'
import { warnOfFinalizers } from './warning.ts'

/** The state of a CRD that can change without affecting how its objects are served. */
export interface CrdLifecycle {
  isTerminating: boolean
}

/** The objects in the form of this apiVersion, by the webhook of the definition. */
export type ConvertByWebhook = (
  conversion: CustomResourceConversion,
  objects: ApiObject[],
  apiVersion: string,
) => Promise<ApiObject[]>

interface ServedOptions {
  convert: ConvertByWebhook
  read: ReadCrd
  /** Another text whenever the definition is another. */
  revision: string
  since: Revision
  life: CrdLifecycle
}

const verbs = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch']
const subresourceVerbs = ['get', 'patch', 'update']

/** A registry definition for each version that the CRD serves. */
export function servedVersions(
  { spec, status }: CustomResourceDefinition,
  options: ServedOptions,
): ResourceDefinition[] {
  const { group, scope, versions } = spec
  const names = status?.acceptedNames ?? spec.names
  const { kind, plural, singular = kind.toLowerCase(), listKind, shortNames = [], categories = [] } = names
  const schemas = new Map(
    versions.map(({ name }) => [name, versionSchema(options.read, group, name, kind)] as [string, Schema]),
  )
  const stored = versions.find(({ storage }) => storage)!.name
  const storage = { group, version: stored, schema: schemas.get(stored)! }
  const isOutside = spec.conversion?.strategy === 'Webhook' && versions.length > 1
  const schemaFor = (apiVersion: string) => schemas.get(apiVersion.slice(group.length + 1))
  const outside = async (objects: ApiObject[], apiVersion: string) => {
    for (const object of objects) {
      // An object in another version than the stored one comes from a request.
      const maxBytes = object.apiVersion === storage.schema.file ? undefined : maxDefaultedBytes
      fillDefaults(object, schemaFor(object.apiVersion)?.structural?.root ?? {}, maxBytes)
    }
    const converted = await options.convert(spec.conversion!, objects, apiVersion)
    return converted.map((object) => intoVersion(object, schemaFor(apiVersion)!))
  }
  return versions
    .filter(({ served }) => served)
    .map((version) => {
      const schema = schemas.get(version.name)!
      const namespaced = scope === 'Namespaced'
      const scale = scaleOf(version.subresources)
      // Versions that a webhook converts have other fields: what is stored is checked as what it is.
      const checked = isOutside ? versions.find(({ storage }) => storage)! : version
      const { structural } = schemas.get(checked.name)!
      const rules: CustomRules = { namespaced, schema: () => structural!.root, scale: scaleOf(checked.subresources) }
      return {
        group,
        version: version.name,
        resource: plural,
        singular,
        kind,
        namespaced,
        shortNames,
        categories,
        verbs,
        subresources: subresourcesOf(version, group, kind),
        schema,
        storage,
        scale,
        listSchema: listSchema(schema),
        listKind,
        revision: options.revision,
        since: options.since,
        deprecation: deprecationOf(spec, version.name),
        conversion: conversionOf(schema, storage.schema),
        convertOutside: isOutside ? outside : undefined,
        strategy: strategyOf(version, options.life, { group, resource: plural, kind }, rules.schema),
        printer: customPrinter(version.additionalPrinterColumns),
        emptyStatus: () => undefined,
        setDefaults: (object) => fillDefaults(object, structural!.root, maxDefaultedBytes),
        validate: (object, current) => validateCustom(rules, object, current),
        validateStatusUpdate: (object, current) => validateCustomStatus(rules, object, current),
        warnOf: warnOfFinalizers,
      }
    })
}

function subresourcesOf({ name, subresources }: CustomResourceDefinitionVersion, group: string, kind: string) {
  const made: Subresource[] = []
  if (subresources?.status) made.push({ name: 'status', group, version: name, kind, verbs: subresourceVerbs })
  if (subresources?.scale) {
    made.push({ name: 'scale', group: 'autoscaling', version: 'v1', kind: 'Scale', verbs: subresourceVerbs })
  }
  return made
}

function scaleOf({ scale }: CustomResourceSubresources = {}): ScalePaths | undefined {
  if (!scale) return undefined
  const namesOf = (path: string) => path.replace(/^\./, '').split('.')
  const { specReplicasPath, statusReplicasPath, labelSelectorPath } = scale
  return {
    specReplicas: namesOf(specReplicasPath),
    statusReplicas: namesOf(statusReplicasPath),
    selector: labelSelectorPath ? namesOf(labelSelectorPath) : undefined,
  }
}

/** With what the schema of the version knows and fills in, and nothing else. */
function intoVersion(object: ApiObject, { structural, file }: Schema, maxAddedBytes?: number): ApiObject {
  const made = structural!.conform(object, false).object as ApiObject
  made.apiVersion = file
  fillDefaults(made, structural!.root, maxAddedBytes)
  return made
}

/** Conversion `None`: nothing but the apiVersion differs. */
function conversionOf(served: Schema, stored: Schema): Conversion {
  return {
    toServed: (object) => intoVersion(object, served),
    toStored(object) {
      fillDefaults(object, served.structural!.root, maxDefaultedBytes)
      return intoVersion(object, stored, maxDefaultedBytes)
    },
  }
}

function strategyOf(
  { subresources, selectableFields = [] }: CustomResourceDefinitionVersion,
  life: CrdLifecycle,
  ref: { group: string; resource: string; kind: string },
  schema: () => JsonSchema,
): Strategy {
  const fields: SelectableFields = {}
  for (const { jsonPath } of selectableFields) {
    const path = jsonPath.replace(/^\./, '')
    fields[path] = atPath(path)
  }
  return {
    hasGeneration: true,
    needsVersion: true,
    keptByStatus: ['labels', 'annotations'],
    ...(selectableFields.length > 0 && { fields }),
    prepareForCreate(object) {
      const why = 'create not allowed while custom resource definition is terminating'
      if (life.isTerminating) throw forbidden(ref, object.metadata.name ?? '', why)
      if (!subresources?.status) return
      delete object.status
      fillDefaults(object, schema())
    },
  }
}
