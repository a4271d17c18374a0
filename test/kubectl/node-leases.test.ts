import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { LivenessWriter } from '../../api/local/liveness-writer.ts'
import { derivedRenewalAnnotation, nodeLeaseNamespace } from '../../api/object/node-lease.ts'
import { leases } from '../../api/schema/generated/resources.ts'
import { until } from '../lab/until.ts'
import { kubectlPath, startTestServer, type TestServer } from './test-server.ts'

let t: TestServer
const names = ['s1', 's2']
const timeAt = (minute: number) => `2030-01-01T00:0${minute}:00.000000Z`
const renew = (minute: number, alive = names) =>
  new LivenessWriter(t.api.registry, 1).renew(new Set(alive), Date.parse(timeAt(minute)))
const columns = ['-n', nodeLeaseNamespace, '--no-headers', '-o', 'custom-columns=N:.metadata.name,T:.spec.renewTime']
const rowsOf = (text: string) => text.split('\n').flatMap((row) => (row === '' ? [] : row.replace(/ +/, ' ')))

beforeAll(async () => {
  t = await startTestServer()
  for (const name of names) {
    await t.client.resource(leases, nodeLeaseNamespace).create({
      metadata: { name, annotations: { [derivedRenewalAnnotation]: 'true' } },
      spec: { holderIdentity: name, renewTime: timeAt(0) },
    })
  }
})
afterAll(() => t.stop())

test('kubectl get --watch shows each renewal by the liveness record once', async () => {
  await renew(1)
  const access = ['--kubeconfig', await t.kubeconfig('watcher', ['system:masters'])]
  const cache = ['--cache-dir', join(t.directory, 'cache')]
  await using watch = Bun.spawn([kubectlPath, ...access, ...cache, 'get', 'leases', '--watch', ...columns])
  let text = ''
  for await (const chunk of watch.stdout) {
    text += Buffer.from(chunk).toString()
    if (!text.endsWith('\n')) continue
    const count = rowsOf(text).length
    if (count === 2) await renew(2)
    if (count === 4) await renew(3, ['s2'])
    if (count >= 5) break
  }
  const row = (name: string, minute: number) => `${name} ${timeAt(minute)}`
  expect(rowsOf(text)).toEqual([row('s1', 1), row('s2', 1), row('s1', 2), row('s2', 2), row('s2', 3)])
  expect(rowsOf((await t.kubectl('get', 'leases', ...columns)).stdout)).toEqual([row('s1', 2), row('s2', 3)])
})

test('a derived Lease is served as a table and as protobuf, and can be replaced', async () => {
  await renew(4)
  expect((await t.kubectl('get', 'lease', 's1', '-n', nodeLeaseNamespace)).stdout).toMatch(
    /^NAME +HOLDER +AGE\ns1 +s1 /,
  )
  const path = `/apis/coordination.k8s.io/v1/namespaces/${nodeLeaseNamespace}/leases/s1`
  const type = 'application/vnd.kubernetes.protobuf'
  const body = await (await t.fetch(path, { headers: { accept: type } })).bytes()
  const replaced = await t.fetch(path, {
    method: 'PUT',
    headers: { 'content-type': type, accept: 'application/json' },
    body,
  })
  expect(await replaced.json()).toMatchObject({ spec: { renewTime: timeAt(4) } })
})

async function pause(timeMs: number): Promise<LivenessWriter> {
  const writer = new LivenessWriter(t.api.registry, 1)
  const alive = new Set(names)
  while (!writer.maySkip(alive)) await writer.renew(alive, timeMs)
  return writer
}

test.each([
  `namespaces/${nodeLeaseNamespace}/leases/s1`,
  'leases?resourceVersion=0',
  'leases?watch=1&timeoutSeconds=1',
])('a read of %s waits for paused renewals to resume', async (path) => {
  const writer = await pause(Date.parse(timeAt(5)))
  await t.fetch('/apis/coordination.k8s.io/v1/namespaces/default/leases')
  expect(writer.isRequested).toBe(false)
  const response = t.fetch(`/apis/coordination.k8s.io/v1/${path}`)
  await until('a renewal is requested', async () => writer.isRequested)
  await renew(6)
  const text = await (await response).text()
  expect(text).toContain(timeAt(6))
  expect(text).not.toContain(timeAt(5))
})

test('a watch ends a pause that has just begun', async () => {
  const writer = await pause(Date.now())
  await (await t.fetch('/apis/coordination.k8s.io/v1/leases?watch=1&timeoutSeconds=1')).text()
  await until('a renewal is requested', async () => writer.isRequested)
})
