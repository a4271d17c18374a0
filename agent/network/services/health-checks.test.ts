import { afterAll, afterEach, expect, test } from 'bun:test'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { until } from '../../../test/lab/until.ts'
import { echo } from '../test/echo.ts'
import { Namespace } from '../test/namespace.ts'
import { HealthChecks, healthCheckOf } from './health-checks.ts'

const namespace = new Namespace('health')
let waitingSinceMs: number | undefined
let node: Node | undefined = { metadata: { name: 'one' } }
let isStopped = false
const warnings: string[] = []
const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) }
const checks = new HealthChecks({
  clock: systemClock,
  log,
  waitingSinceMs: () => waitingSinceMs,
  node: () => node,
  isStoreStopped: () => isStopped,
})

afterEach(() => {
  waitingSinceMs = undefined
  node = { metadata: { name: 'one' } }
})

afterAll(() => {
  checks.stop()
  namespace.remove()
})

async function ask(port: number, path = '/'): Promise<[number, Record<string, unknown>]> {
  const { output } = await namespace.run(`curl -s -w '\n%{http_code}' http://127.0.0.1:${port}${path}`)
  const [body, code] = output.split(/\n(?=\d+$)/)
  return [Number(code), body ? JSON.parse(body) : {}]
}

test('a node is fit while changes come into force, and it stays', async () => {
  const leave = namespace.stay()
  checks.start()
  checks.set('default/web', 30901, 2)
  leave()
  expect(await ask(10256, '/healthz')).toMatchObject([200, { healthy: true, nodeEligible: true }])
  expect((await ask(10256, '/livez'))[0]).toBe(200)
  node = { spec: { taints: [{ key: 'ToBeDeletedByClusterAutoscaler', effect: 'NoSchedule' }] } }
  expect(await ask(10256, '/healthz')).toMatchObject([503, { nodeEligible: false }])
  expect((await ask(10256, '/livez'))[0]).toBe(200)
  isStopped = true
  expect((await ask(10256, '/livez'))[0]).toBe(503)
  isStopped = false
  waitingSinceMs = systemClock.monotonicMs() - 121_000
  expect((await ask(10256, '/livez'))[0]).toBe(503)
})

test("a service's port tells whether this node has a pod of it", async () => {
  const service = { namespace: 'default', name: 'web' }
  expect(await ask(30901)).toEqual([200, { service, localEndpoints: 2, serviceProxyHealthy: true }])
  checks.set('default/web', 30901, 0)
  expect(await ask(30901)).toMatchObject([503, { localEndpoints: 0 }])
  checks.set('default/web', undefined, 0)
  await until('the port is free', async () => (await ask(30901))[0] === 0)
  const other = await namespace.enter(() => echo('other', '0.0.0.0', 30902))
  namespace.enter(() => checks.set('default/web', 30902, 1))
  expect(warnings).toHaveLength(1)
  other.stop()
})

test('which services have one', () => {
  const spec = { type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort: 30901 }
  const facts = {
    nodeName: 'one',
    podCidr: '10.42.0.0/24',
    clusterCidrs: [],
    serviceCidr: '',
    ownServiceAddresses: [],
    family: 'IPv4',
  } as const
  const endpoint = (address: string, nodeName: string, ready = true) => ({
    addresses: [address],
    nodeName,
    conditions: { ready },
  })
  const endpoints = [endpoint('10.42.0.2', 'one'), endpoint('10.42.0.3', 'one', false), endpoint('10.42.1.2', 'two')]
  const slice = { addressType: 'IPv4', endpoints }
  const options = { ...facts, clusterCidrs: [], ownServiceAddresses: [] }
  expect(healthCheckOf({ spec }, [slice, slice], options)).toEqual([30901, 1])
  expect(healthCheckOf({ spec: { ...spec, externalTrafficPolicy: 'Cluster' } }, [slice], options)[0]).toBeUndefined()
  expect(healthCheckOf({ spec: { ...spec, type: 'NodePort' } }, [slice], options)[0]).toBeUndefined()
})
