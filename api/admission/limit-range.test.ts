import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readCases } from '../../test/fixtures/quota/cases.ts'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { messageOf } from '../../test/lab/failure.ts'
import type { ApiObject } from '../object/object.ts'
import { limitranges, namespaces, persistentvolumeclaims, pods } from '../schema/generated/resources.ts'
import type { LimitRangeItem, Pod, PodSpec, ResourceRequirements } from '../schema/generated/types/core-v1.ts'
import { amountsOf, textsOf } from '../schema/quota/amounts.ts'
import { applyLimitDefaults, limitViolations } from './limit-range.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
})
afterAll(() => t.stop())

async function limited(namespace: string, ...limits: LimitRangeItem[]): Promise<void> {
  await t.client.resource(namespaces).create({ metadata: { name: namespace } })
  await t.client.resource(limitranges, namespace).create({ metadata: { name: 'range' }, spec: { limits } })
}

let made = 0
const create = (namespace: string, resources?: ResourceRequirements, spec: Partial<PodSpec> = {}) => {
  const containers = [{ name: 'c', image: 'i', resources }]
  return t.client.resource(pods, namespace).create({ metadata: { name: `p${made++}` }, spec: { containers, ...spec } })
}
/** Why it is refused, without its name. */
const why = async (promise: Promise<unknown>) => (await messageOf(promise)).replace(/^.* is forbidden: /, '')

test('containers get what they do not say, and are of the class that this makes them', async () => {
  await limited('defaults', {
    type: 'Container',
    default: { cpu: '1', memory: '1Gi' },
    defaultRequest: { cpu: '100m' },
  })
  const plain = await create('defaults', undefined, { initContainers: [{ name: 'init', image: 'i' }] })
  const given = { limits: { cpu: '1', memory: '1Gi' }, requests: { cpu: '100m', memory: '1Gi' } }
  expect(plain.spec?.containers[0]?.resources).toEqual(given)
  expect(plain.spec?.initContainers?.[0]?.resources).toEqual(given)
  expect(plain.status?.qosClass).toBe('Burstable')
  expect(plain.metadata?.annotations).toEqual({
    'kubernetes.io/limit-ranger':
      'LimitRanger plugin set: cpu, memory request for container c; cpu, memory limit for container c; ' +
      'cpu, memory request for init container init; cpu, memory limit for init container init',
  })
  const said = { limits: { cpu: '2', memory: '2Gi' }, requests: { cpu: '2', memory: '2Gi' } }
  const full = await create('defaults', said)
  expect(full.spec?.containers[0]?.resources).toEqual(said)
  expect(full.metadata?.annotations).toBeUndefined()
})

test('containers, pods and claims stay between the least and the most', async () => {
  const ratio = { maxLimitRequestRatio: { cpu: '2' } }
  await limited(
    'bounds',
    {
      type: 'Container',
      min: { cpu: '100m' },
      max: { cpu: '1' },
      default: { cpu: '500m' },
      defaultRequest: { cpu: '500m' },
    },
    { type: 'Pod', max: { cpu: '1500m' }, ...ratio },
    { type: 'PersistentVolumeClaim', min: { storage: '1Gi' }, max: { storage: '2Gi' } },
  )
  const of = (request: string, limit: string) => ({ requests: { cpu: request }, limits: { cpu: limit } })
  expect(await why(create('bounds', of('50m', '100m')))).toBe(
    'minimum cpu usage per Container is 100m, but request is 50m',
  )
  expect(await why(create('bounds', of('1', '1200m')))).toBe('maximum cpu usage per Container is 1, but limit is 1200m')
  expect(await why(create('bounds', of('200m', '600m')))).toBe(
    'cpu max limit to request ratio per Pod is 2, but provided ratio is 3.000000',
  )
  const two = { containers: ['a', 'b'].map((name) => ({ name, image: 'i', resources: of('900m', '900m') })) }
  expect(await why(create('bounds', {}, two))).toBe('maximum cpu usage per Pod is 1500m, but limit is 1800m')
  expect(await why(create('bounds', of('500m', '1')))).toBe('nothing was refused')
  const claim = (storage: string) => {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } }
    return t.client.resource(persistentvolumeclaims, 'bounds').create({ metadata: { name: `c${made++}` }, spec })
  }
  expect(await why(claim('500Mi'))).toBe('minimum storage usage per PersistentVolumeClaim is 1Gi, but request is 500Mi')
  expect(await why(claim('3Gi'))).toBe('maximum storage usage per PersistentVolumeClaim is 2Gi, but request is 3Gi')
  expect(await why(claim('2Gi'))).toBe('nothing was refused')
})

test('pods get the defaults, and keep to the bounds, as in Kubernetes', async () => {
  for (const { object, range, answer } of await readCases()) {
    if (!range) continue
    const pod = structuredClone(object) as Pod
    applyLimitDefaults(pod, range)
    const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])]
    const said = {
      containers: containers.map(({ resources }) => withoutEmpty(resources)),
      told: pod.metadata?.annotations?.['kubernetes.io/limit-ranger'],
      faults: limitViolations(range, 'pods', pod as ApiObject).sort(),
    }
    const { told, faults = [] } = answer
    expect({ object, range, ...said }).toEqual({
      object,
      range,
      containers: answer.containers!.map(withoutEmpty),
      told,
      faults,
    })
  }
})

/** Quantities of one value are written in many ways, and only some of them pass through here. */
function withoutEmpty({ requests, limits }: ResourceRequirements = {}): object {
  return { requests: textsOf(amountsOf(requests)), limits: textsOf(amountsOf(limits)) }
}
