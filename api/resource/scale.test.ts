import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { deployments, replicationcontrollers } from '../schema/generated/resources.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
  await t.client.resource(deployments, 'default').create(
    {
      metadata: { name: 'd' },
      spec: {
        replicas: 1,
        selector: { matchLabels: { app: 'd' } },
        template: { metadata: { labels: { app: 'd' } }, spec: { containers: [{ name: 'c', image: 'i' }] } },
      },
    },
    { fieldManager: 'maker' },
  )
})
afterAll(() => t.stop())

const path = '/apis/apps/v1/namespaces/default/deployments/d/scale'

async function apply(body: object, query: string): Promise<{ code: number; body: unknown }> {
  const response = await t.fetch(`${path}?${query}`, {
    method: 'PATCH',
    headers: { 'content-type': 'application/apply-patch+yaml' },
    body: JSON.stringify(body),
  })
  return { code: response.status, body: await response.json() }
}

const scale = (spec: object) => ({ apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'd' }, spec })

// Upstream: k8s.io/apimachinery/pkg/util/managedfields/scalehandler_test.go.
test('an applied Scale owns the replicas of its workload, against others only when forced', async () => {
  const refused = await apply(scale({ replicas: 3 }), 'fieldManager=scaler')
  expect(refused.code).toBe(409)
  expect(refused.body).toMatchObject({
    reason: 'Conflict',
    message: 'Apply failed with 1 conflict: conflict with "maker" using apps/v1: .spec.replicas',
  })
  const forced = await apply(scale({ replicas: 3 }), 'fieldManager=scaler&force=true')
  expect(forced).toMatchObject({ code: 200, body: { kind: 'Scale', spec: { replicas: 3 } } })
  const { metadata, spec } = await t.client.resource(deployments, 'default').get('d')
  expect(spec!.replicas).toBe(3)
  const managed = (metadata as { managedFields: { manager: string }[] }).managedFields
  expect(managed.find(({ manager }) => manager === 'scaler')).toMatchObject({
    operation: 'Apply',
    subresource: 'scale',
    apiVersion: 'apps/v1',
    fieldsV1: { 'f:spec': { 'f:replicas': {} } },
  })
  expect(JSON.stringify(managed.find(({ manager }) => manager === 'maker'))).not.toContain('f:replicas')
  expect((await apply(scale({ replicas: 4 }), 'fieldManager=scaler')).body).toMatchObject({ spec: { replicas: 4 } })
})

test('what is no Scale, or has no replicas, is refused', async () => {
  const other = await apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'd' } }, 'fieldManager=x')
  expect(other).toMatchObject({ code: 400, body: { reason: 'BadRequest' } })
  expect((await apply(scale({}), 'fieldManager=x')).body).toMatchObject({
    message: 'Scale: spec.replicas: must be a whole number',
  })
  expect(await apply(scale({ replicas: -1 }), 'fieldManager=x')).toMatchObject({
    code: 422,
    body: { details: { causes: [{ field: 'spec.replicas', reason: 'FieldValueInvalid' }] } },
  })
})

test('a replication controller is scaled as other workloads are', async () => {
  const template = {
    metadata: { labels: { app: 'old', tier: 'x' } },
    spec: { containers: [{ name: 'c', image: 'i' }] },
  }
  const inDefault = t.client.resource(replicationcontrollers, 'default')
  const made = await inDefault.create({ metadata: { name: 'old' }, spec: { template } })
  expect(made).toMatchObject({ metadata: { labels: { app: 'old' } }, spec: { replicas: 1, selector: { app: 'old' } } })
  const at = '/api/v1/namespaces/default/replicationcontrollers/old/scale'
  expect(await (await t.fetch(at)).json()).toMatchObject({
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    spec: { replicas: 1 },
    status: { replicas: 0, selector: 'app=old,tier=x' },
  })
  const send = async (method: string, type: string, body: object) => {
    const response = await t.fetch(at, { method, headers: { 'content-type': type }, body: JSON.stringify(body) })
    return ((await response.json()) as { spec?: { replicas?: number } }).spec?.replicas
  }
  expect(await send('PATCH', 'application/strategic-merge-patch+json', { spec: { replicas: 2 } })).toBe(2)
  const scaled = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'old' }, spec: { replicas: 3 } }
  expect(await send('PUT', 'application/json', scaled)).toBe(3)
  expect(await inDefault.get('old')).toMatchObject({ spec: { replicas: 3 }, metadata: { generation: 3 } })
})
