import { afterEach, beforeEach, expect, test } from 'bun:test'
import { closeMemoryApi, type MemoryApi, openMemoryApi } from '../../local/test/memory-api.ts'
import { ApiError } from '../../object/api-error.ts'
import { services } from '../../schema/generated/resources.ts'
import type { Service, ServiceSpec } from '../../schema/generated/types/core-v1.ts'

let memory: MemoryApi

beforeEach(async () => {
  memory = await openMemoryApi()
})
afterEach(() => closeMemoryApi(memory))

const inDefault = () => memory.client.resource(services, 'default')

async function causesOf(promise: Promise<unknown>): Promise<string[]> {
  const error = await promise.then(
    () => undefined,
    (thrown: unknown) => thrown,
  )
  if (error instanceof ApiError) return (error.details?.causes ?? []).map(({ field, reason }) => `${reason} ${field}`)
  if (error) throw error
  return []
}

/** Addresses and ports that are taken, as the store has them. */
async function claims(): Promise<string[]> {
  const { entries } = await memory.store.list('allocations/')
  return entries.map(({ key }) => key.slice('allocations/'.length)).sort()
}

function claimsOf({ spec }: Service): string[] {
  const { clusterIP, ports = [], healthCheckNodePort } = spec!
  const numbers = new Set([...ports.map(({ nodePort }) => nodePort), healthCheckNodePort].filter(Boolean))
  const address = clusterIP && clusterIP !== 'None' ? [`clusterip/${clusterIP}`] : []
  return [...address, ...[...numbers].map((port) => `nodeport/${port}`)].sort()
}

const types: Record<string, ServiceSpec> = {
  ClusterIP: {},
  NodePort: {},
  LoadBalancer: {},
  ExternalName: { externalName: 'db.example.com' },
}

const ports = [
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'dns-tcp', port: 53 },
]

const make = (name: string, spec: ServiceSpec) =>
  inDefault().create({ metadata: { name }, spec: { selector: { a: 'b' }, ports, ...spec } })

/** Without what is chosen anew for each, and the fields that upstream leaves on every type. */
function shapeOf({ spec = {}, status }: Service) {
  const { ports: own = [], clusterIP, clusterIPs, healthCheckNodePort, ...rest } = spec
  delete rest.internalTrafficPolicy
  delete rest.externalName
  const chosen = { addresses: [clusterIP, clusterIPs?.[0]].map(Boolean), isChecked: Boolean(healthCheckNodePort) }
  return { ...rest, ...chosen, nodePorts: own.map(({ nodePort }) => Boolean(nodePort)), status }
}

for (const from of Object.keys(types)) {
  for (const to of Object.keys(types)) {
    test(`a service goes from ${from} to ${to} by its type alone, and is like one made so`, async () => {
      const [name, other] = [`${from}-${to}`.toLowerCase(), 'other']
      await make(name, { type: from, ...types[from] })
      const moved = await inDefault().patch(name, { spec: { type: to, ...types[to] } }, { type: 'merge' })
      expect(await claims()).toEqual(claimsOf(moved))
      expect(shapeOf(moved)).toEqual(shapeOf(await make(other, { type: to, ...types[to] })))
      for (const one of [name, other]) await inDefault().delete(one)
      expect(await claims()).toEqual([])
    })
  }
}

test('the port that load balancers ask for health comes and goes with who needs it, and stays meanwhile', async () => {
  const local = await make('local', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' })
  const port = local.spec!.healthCheckNodePort!
  expect(port).toBeGreaterThanOrEqual(30000)
  expect(await claims()).toEqual(claimsOf(local))
  const applied = { metadata: { name: 'local' }, spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', ports } }
  expect((await inDefault().update(applied)).spec).toMatchObject({ healthCheckNodePort: port })
  const other = { spec: { healthCheckNodePort: port === 30000 ? 30001 : port - 1 } }
  expect(await causesOf(inDefault().patch('local', other, { type: 'merge' }))).toEqual([
    'FieldValueForbidden spec.healthCheckNodePort',
  ])
  const moved = await inDefault().patch('local', { spec: { type: 'ClusterIP' } }, { type: 'merge' })
  expect([moved.spec?.healthCheckNodePort, moved.spec?.externalTrafficPolicy]).toEqual([undefined, undefined])
  expect(await claims()).toEqual(claimsOf(moved))
  await inDefault().delete('local')
})

test('a field that was changed along with the type is refused, not dropped', async () => {
  await make('mixed', { type: 'NodePort' })
  const change = (spec: ServiceSpec) => causesOf(inDefault().patch('mixed', { spec }, { type: 'merge' }))
  expect(await change({ type: 'ClusterIP', externalTrafficPolicy: 'Local' })).toEqual([
    'FieldValueInvalid spec.externalTrafficPolicy',
  ])
  expect(await change({ type: 'ClusterIP', ports: [{ port: 53, nodePort: 32767 }] })).toEqual([
    'FieldValueForbidden spec.ports[0].nodePort',
  ])
  expect(await change({ clusterIP: '10.43.9.9' })).toEqual(['FieldValueInvalid spec.clusterIPs[0]'])
  await inDefault().delete('mixed')
})

test('an address of a family that there is not is refused', async () => {
  const refused = (spec: ServiceSpec) => causesOf(make('six', spec))
  expect(await refused({ ipFamilies: ['IPv6'] })).toEqual(['FieldValueInvalid spec.ipFamilies[0]'])
  expect(await refused({ ipFamilyPolicy: 'RequireDualStack' })).toEqual(['FieldValueInvalid spec.ipFamilyPolicy'])
  expect(await refused({ clusterIP: 'fd00::1' })).toEqual(['FieldValueInvalid spec.clusterIPs[0]'])
  const either = await make('either', { ipFamilyPolicy: 'PreferDualStack' })
  expect(either.spec).toMatchObject({ ipFamilies: ['IPv4'], ipFamilyPolicy: 'PreferDualStack' })
  const free = await make('free', { clusterIP: 'None', selector: {} })
  expect(free.spec).toMatchObject({ ipFamilies: ['IPv4', 'IPv6'], ipFamilyPolicy: 'RequireDualStack' })
  const relabelled = await inDefault().patch('free', { metadata: { labels: { a: 'b' } } }, { type: 'merge' })
  expect(relabelled.spec).toEqual(free.spec!)
})
