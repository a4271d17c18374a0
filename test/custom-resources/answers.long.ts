import { afterAll, beforeAll, expect, test } from 'bun:test'
import { type Control, startControl } from '../../agent/control/control.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { type CustomObject, projects, type Response } from '../fixtures/popular-crds/projects.ts'
import { startTestServer, type TestServer } from '../kubectl/test-server.ts'
import { until } from '../lab/until.ts'

const definitionsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

let t: TestServer
let control: Control

beforeAll(async () => {
  t = await startTestServer()
  const client = t.api.client('system:control')
  control = startControl({ client, term: 1, clock: systemClock, log: silentLogger, clusterCaPem: 'PEM' })
  await control.ready()
})
afterAll(async () => {
  await control.stop()
  await t.stop()
})

async function send(method: string, path: string, body?: object) {
  const headers = { 'content-type': 'application/json' }
  const response = await t.fetch(path, { method, headers, body: body && JSON.stringify(body) })
  const warnings = [...(response.headers.get('warning') ?? '').matchAll(/299 - "((?:[^"\\]|\\.)*)"/g)]
  return {
    status: response.status,
    body: (await response.json()) as CustomObject,
    warnings: warnings.map(([, text]) => text!.replaceAll(/\\(.)/g, '$1')),
  }
}

async function define(definition: CustomObject): Promise<void> {
  const made = await send('POST', definitionsPath, definition)
  expect([definition.metadata.name, made.status, made.body.message]).toEqual([definition.metadata.name, 201, undefined])
  await until('the CRD is established', async () => {
    const { body } = await send('GET', `${definitionsPath}/${definition.metadata.name}`)
    return body.status.conditions?.some((one: CustomObject) => one.type === 'Established' && one.status === 'True')
  })
}

function comparable(object: CustomObject): CustomObject {
  const {
    uid: _,
    creationTimestamp: __,
    resourceVersion: ___,
    managedFields: ____,
    generation: _____,
    ...metadata
  } = object.metadata
  // Skein records on a Gateway when it claimed its hosts.
  delete metadata.annotations?.['skein.local/host-claims']
  if (Bun.deepEquals(metadata.annotations, {})) delete metadata.annotations
  return { ...object, metadata }
}

async function ask(object: CustomObject, definitions: CustomObject[]): Promise<Response> {
  const [group, version] = object.apiVersion.split('/')
  const { spec } = definitions.find(({ spec }) => spec.group === group && spec.names.kind === object.kind)
  const namespace = object.metadata.namespace ?? 'default'
  const scope = spec.scope === 'Namespaced' ? `/namespaces/${namespace}` : ''
  const path = `/apis/${group}/${version}${scope}/${spec.names.plural}`
  const { status, body, warnings } = await send('POST', `${path}?fieldValidation=Warn`, object)
  if (status === 201) await send('DELETE', `${path}/${object.metadata.name}`)
  if (status === 201) return { status, warnings, stored: comparable(body) }
  const causes = (body.details?.causes ?? []).map(({ field }: CustomObject) => field)
  return { status, causes: [...new Set<string>(causes)].sort() }
}

test.each(Object.entries(projects))(
  '%s is answered as by kube-apiserver',
  async (_, { definitions, cases }) => {
    for (const definition of definitions) await define(definition)
    const namespaces = new Set(cases.map(({ object }) => object.metadata.namespace))
    for (const name of namespaces) if (name) await send('POST', '/api/v1/namespaces', { metadata: { name } })
    const wrong: unknown[] = []
    for (const { object, response } of cases) {
      const given = await ask(object, definitions)
      if (!Bun.deepEquals(given, response)) wrong.push({ object, given, wanted: response })
    }
    expect(wrong).toEqual([])
    for (const { metadata } of definitions) await send('DELETE', `${definitionsPath}/${metadata.name}`)
  },
  600_000,
)
