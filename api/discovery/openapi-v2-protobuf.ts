/**
 * /openapi/v2 as protobuf: what kubectl explains kinds by before 1.27, and by what it checks the fields of a `List`
 * (kubectl 1.32) and of everything else (before 1.27) itself.
 */
import { embed } from '../codec/protobuf/encode.ts'
import { WireWriter, wireBytes } from '../codec/protobuf/wire.ts'
import type { OpenApiV2 } from './openapi-v2.ts'

type Json = Record<string, unknown>

export const openApiV2MediaType = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'

/** The first that is accepted counts. Whoever asks for nothing gets JSON, as from upstream (kube-openapi, pkg/handler). */
export function wantsV2Protobuf(accept: string): boolean {
  const first = /\bcom\.github\.proto-openapi\.spec\.v2|\bapplication\/json\b|\*/.exec(accept)?.[0] ?? ''
  return first.startsWith('com.')
}

/** Field numbers of github.com/google/gnostic-models/openapiv2. */
const field = {
  document: { swagger: 1, info: 2, paths: 8, definitions: 9 },
  info: { title: 1, version: 2 },
  paths: { path: 2 },
  pathItem: { patch: 7 },
  operation: { parameters: 8, vendorExtension: 13 },
  /** ParametersItem, Parameter, NonBodyParameter and its QueryParameterSubSchema stand in each other. */
  parameter: { parameter: 1, nonBody: 2, query: 3, in: 2, name: 4, type: 6 },
  properties: { additionalProperties: 1 },
  named: { name: 1, value: 2 },
  schema: {
    $ref: 1,
    format: 2,
    description: 4,
    required: 19,
    additionalProperties: 21,
    type: 22,
    items: 23,
    properties: 25,
    vendorExtension: 31,
  },
  inner: { schema: 1, value: 1 },
  any: { yaml: 2 },
} as const

/** Only what kubectl reads. The writer builds from the end, so fields stand here last to first. */
export function encodeOpenApiV2({ definitions, paths, info, swagger }: OpenApiV2): Buffer {
  const to = new Encoder()
  to.part(field.document.definitions, () => to.schemas(field.properties.additionalProperties, definitions))
  to.part(field.document.paths, () => {
    for (const [path, item] of Object.entries(paths).toReversed()) {
      if (item.patch) to.named(field.paths.path, path, () => to.patch(item.patch as Json))
    }
  })
  to.part(field.document.info, () => {
    to.text(field.info.version, info.version)
    to.text(field.info.title, info.title)
  })
  to.text(field.document.swagger, swagger)
  return to.writer.finish()
}

class Encoder {
  readonly writer = new WireWriter()

  part(number: number, content: () => void): void {
    embed(this.writer, number, content)
  }

  text(number: number, value: unknown): void {
    if (typeof value !== 'string') return
    this.writer.text(value)
    this.writer.tag(number, wireBytes)
  }

  named(number: number, name: string, value: () => void): void {
    this.part(number, () => {
      this.part(field.named.value, value)
      this.text(field.named.name, name)
    })
  }

  schemas(number: number, schemas: Record<string, Json>): void {
    for (const [name, schema] of Object.entries(schemas).toReversed())
      this.named(number, name, () => this.schema(schema))
  }

  schema(schema: Json): void {
    const { properties, items, type, additionalProperties, required, description, format, $ref } = schema
    this.extensions(field.schema.vendorExtension, schema)
    if (properties) {
      const { additionalProperties: each } = field.properties
      this.part(field.schema.properties, () => this.schemas(each, properties as Record<string, Json>))
    }
    if (items) this.within(field.schema.items, items as Json)
    if (type) this.part(field.schema.type, () => this.text(field.inner.value, type))
    if (additionalProperties) this.within(field.schema.additionalProperties, additionalProperties as Json)
    for (const name of ((required ?? []) as string[]).toReversed()) this.text(field.schema.required, name)
    this.text(field.schema.description, description)
    this.text(field.schema.format, format)
    this.text(field.schema.$ref, $ref)
  }

  within(number: number, schema: Json): void {
    this.part(number, () => this.part(field.inner.schema, () => this.schema(schema)))
  }

  extensions(number: number, of: Json): void {
    for (const [name, value] of Object.entries(of).toReversed()) {
      if (!name.startsWith('x-')) continue
      this.named(number, name, () => this.text(field.any.yaml, JSON.stringify(value)))
    }
  }

  /** By its parameters kubectl before 1.27 knows whether a kind can be tried without being written. */
  patch(operation: Json): void {
    this.extensions(field.operation.vendorExtension, operation)
    for (const { in: place, name, type } of (operation.parameters as Json[]).toReversed()) {
      if (place !== 'query') continue
      const { parameter, nonBody, query, ...of } = field.parameter
      const inner = () => {
        this.text(of.type, type)
        this.text(of.name, name)
        this.text(of.in, place)
      }
      this.part(field.operation.parameters, () =>
        this.part(parameter, () => this.part(nonBody, () => this.part(query, inner))),
      )
    }
  }
}
