import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
})
afterAll(() => t.stop())

const post = (path: string, body: object) =>
  t.fetch(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
const spec = { containers: [{ name: 'c', image: 'i', resources: { limits: { 'device.skein/camera': '1' } } }] }

test.each([
  [undefined, undefined, true],
  [undefined, 'false', false],
  ['baseline', undefined, false],
  ['baseline', 'yes', false],
  ['baseline', 'true', true],
])('enforced %p, allowed %p: a pod may have a camera: %p', async (level, allowed, may) => {
  const name = `${level}-${allowed}`
  const labels = { 'pod-security.kubernetes.io/enforce': level, 'device.skein/allowed': allowed }
  await post('/api/v1/namespaces', { metadata: { name, labels } })
  expect((await post(`/api/v1/namespaces/${name}/pods`, { metadata: { name }, spec })).status).toBe(may ? 201 : 403)
  const { headers } = await post(`/api/v1/namespaces/${name}/podtemplates`, { metadata: { name }, template: { spec } })
  expect(headers.get('warning')).toEqual(may ? null : expect.stringContaining('device.skein/allowed=true'))
})
