/** GET /openapi/v2: Swagger 2.0, which editors, kubeconform, code generators and older kubectls are fed with. */
import type { Resource } from '../schema/resource.ts'
import { openApiDocument } from './openapi.ts'
import { openApiName } from './openapi-schema.ts'
import { forVersion2 } from './structural-schema.ts'

type Json = Record<string, unknown>

const kindsKey = 'x-kubernetes-group-version-kind'
const bodyTypes = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf']

export interface OpenApiV2 {
  swagger: string
  info: { title: string; version: string }
  paths: Record<string, Json>
  definitions: Record<string, Json>
}

/** Made of the documents of version 3, one turn of the event loop each: together they take long. */
export async function openApiV2Document(resources: readonly Resource[]): Promise<OpenApiV2> {
  const definitions: Record<string, Json> = {}
  const paths: Record<string, Json> = {}
  const groupVersions = new Map(resources.map((resource) => [`${resource.group}/${resource.version}`, resource]))
  const custom = new Set(resources.flatMap(({ schema }) => (schema?.structural ? [openApiName(schema)] : [])))
  for (const { group, version } of groupVersions.values()) {
    const document = openApiDocument(resources, group, version)!
    const { schemas } = document.components as { schemas: Record<string, Json> }
    for (const [name, schema] of Object.entries(schemas)) {
      addDefinition(definitions, name, custom.has(name) ? forVersion2(schema) : schema)
    }
    for (const [path, item] of Object.entries(document.paths as Record<string, Json>)) paths[path] = pathItem(item)
    await new Promise(setImmediate)
  }
  const sorted = Object.fromEntries(Object.entries(definitions).sort(([a], [b]) => (a < b ? -1 : 1)))
  return {
    swagger: '2.0',
    info: { title: 'Kubernetes', version: 'unversioned' },
    paths,
    definitions: sorted,
    securityDefinitions: {
      BearerToken: { type: 'apiKey', description: 'Bearer Token authentication', name: 'authorization', in: 'header' },
    },
    security: [{ BearerToken: [] }],
  } as OpenApiV2
}

/** Kinds that belong to every group-version are told by each document for its own. */
function addDefinition(definitions: Record<string, Json>, name: string, schema: Json): void {
  const known = definitions[name]
  if (!known) {
    definitions[name] = schemaV2(schema)
    return
  }
  const kinds = [...((known[kindsKey] ?? []) as object[]), ...((schema[kindsKey] ?? []) as object[])]
  const unique = new Map(kinds.map((kind) => [JSON.stringify(kind), kind]))
  if (unique.size > 0) known[kindsKey] = [...unique.values()]
}

/** Version 2 has neither `oneOf` nor defaults of references, and lets a description stand beside a reference. */
function schemaV2(schema: Json): Json {
  const { allOf, oneOf, default: standard, $ref, ...rest } = schema
  const made: Json = { ...rest }
  const reference = $ref ?? (allOf as [Json] | undefined)?.[0].$ref
  if (reference !== undefined) made.$ref = String(reference).replace('#/components/schemas/', '#/definitions/')
  else if (standard !== undefined) made.default = standard
  if (oneOf !== undefined) made.type = 'string'
  for (const part of ['items', 'additionalProperties'] as const) {
    if (typeof rest[part] === 'object') made[part] = schemaV2(rest[part] as Json)
  }
  if (rest.properties) {
    const properties = Object.entries(rest.properties as Record<string, Json>)
    made.properties = Object.fromEntries(properties.map(([name, property]) => [name, schemaV2(property)]))
  }
  return made
}

function pathItem({ parameters, ...operations }: Json): Json {
  const made = Object.entries(operations).map(([method, operation]) => [method, operationV2(operation as Json)])
  return { ...Object.fromEntries(made), parameters: (parameters as Json[]).map(parameterV2) }
}

function parameterV2({ schema, ...rest }: Json): Json {
  return { ...rest, ...(schema as Json) }
}

interface Content {
  content?: Record<string, { schema: Json }>
}

function operationV2({ requestBody, responses, parameters = [], ...rest }: Json): Json {
  const { content: taken, required } = (requestBody ?? {}) as Content & { required?: boolean }
  const body = taken && { name: 'body', in: 'body', required, schema: schemaV2(Object.values(taken)[0]!.schema) }
  const answers = Object.entries(responses as Record<string, Content>).map(([code, { content, ...answer }]) => {
    return [code, { ...answer, ...(content && { schema: schemaV2(Object.values(content)[0]!.schema) }) }]
  })
  return {
    ...rest,
    consumes: taken && !('*/*' in taken) ? Object.keys(taken) : ['*/*'],
    produces: bodyTypes,
    parameters: [...(body ? [body] : []), ...(parameters as Json[]).map(parameterV2)],
    responses: Object.fromEntries(answers),
    schemes: ['https'],
  }
}
