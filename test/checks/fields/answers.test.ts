import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { isObject, type JsonObject } from '../../../api/object/json-value.ts'
import { apiVersionOf, type Resource, resourcesServed } from '../../../api/schema/resource.ts'
import { startTestServer, type TestServer } from '../../kubectl/test-server.ts'
import { readFieldTable } from './field-table.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
  const { status } = await create(
    { ...smallest!.StorageClass, kind: 'StorageClass', metadata: { name: 'folders' } },
    '',
  )
  expect(status).toBe(201)
})
afterAll(() => t.stop())

const { smallest, volumes, schemas, ...samples } = parse(
  readFileSync(join(import.meta.dir, 'samples.yaml'), 'utf8'),
) as Record<string, Record<string, JsonObject>>

function servedAs({ apiVersion, kind }: JsonObject): Resource {
  return resourcesServed().find((one) => kind === one.kind && apiVersion === apiVersionOf(one.group, one.version))!
}

async function create(object: JsonObject, query: string): Promise<{ status: number; said: string }> {
  const { resource, namespaced } = servedAs(object)
  const version = `${object.apiVersion === 'v1' ? '/api' : '/apis'}/${object.apiVersion}`
  const response = await t.fetch(`${version}${namespaced ? '/namespaces/default' : ''}/${resource}${query}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(object),
  })
  const body = await response.text()
  return { status: response.status, said: response.status < 300 ? (response.headers.get('warning') ?? '') : body }
}

function laidOver(below: unknown, above: unknown): unknown {
  if (!isObject(below) || !isObject(above)) return above ?? below
  const names = new Set([...Object.keys(below), ...Object.keys(above)])
  return Object.fromEntries([...names].map((name) => [name, laidOver(below[name], above[name])]))
}

/** An object that has this field, of the kind that people mostly write it in. */
function sampleOf(type: string, name: string): JsonObject {
  const [, kind = ''] = type.split('.')
  if (type === 'core-v1.Volume') return { kind: 'Pod', spec: { volumes: [{ name: 'v', [name]: volumes![name] }] } }
  if (type === 'core-v1.PersistentVolumeSpec' && volumes![name])
    return { kind: 'PersistentVolume', spec: { [name]: volumes![name] } }
  if (type === 'apiextensions-v1.JSONSchemaProps') {
    const openAPIV3Schema = { type: 'object', properties: { a: { type: 'array', [name]: schemas![name] } } }
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }]
    return { kind: 'CustomResourceDefinition', spec: { versions } }
  }
  if (name === '*') return { kind }
  const sample = samples[`${type}.${name}`]
  if (!sample) throw new Error(`samples.yaml has no ${type}.${name}`)
  return sample
}

const told = [...readFieldTable()].flatMap(([type, fields]) =>
  [...fields].flatMap(([name, { verdict }]) =>
    verdict === 'warns' || verdict === 'refused' ? [[type, name, verdict] as const] : [],
  ),
)

test('every sample is of a field that the table tells of', () => {
  const names = new Set(told.map(([type, name]) => `${type}.${name}`))
  expect(Object.keys(samples).filter((name) => !names.has(name))).toEqual([])
  const kinds = new Set(told.map(([type, name]) => sampleOf(type, name).kind))
  expect(Object.keys(smallest!).filter((kind) => !kinds.has(kind))).toEqual([])
})

test.each(told)('%s %s: %s', async (type, name, verdict) => {
  const sample = sampleOf(type, name)
  const object = laidOver({ metadata: { name: 'sample' }, ...smallest![sample.kind as string] }, sample) as JsonObject
  const { status, said } = await create(object, '?dryRun=All')
  expect({ status, said }).toEqual({ status: verdict === 'warns' ? 201 : 422, said: expect.any(String) })
  const { resource, kind } = servedAs(object)
  expect((name === '*' ? [resource, kind] : [name]).some((word) => said.includes(word)) || said).toBe(true)
})
