import { afterEach, beforeEach, expect, test } from 'bun:test'
import { closeMemoryApi, type MemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import { deployments, pods, serviceaccounts } from '../../../../../api/schema/generated/resources.ts'
import { imageIdAnnotation, type ServicePlan } from '../model/plan.ts'
import { converted, web } from '../test/project.ts'
import { up } from './up.ts'

let api: MemoryApi
let healthcheck: { Test: string[] } | undefined
beforeEach(async () => {
  healthcheck = undefined
  api = await openMemoryApi()
  await api.client.resource(serviceaccounts, 'default').create({ metadata: { name: 'default' } })
})
afterEach(() => closeMemoryApi(api))

/** No pods run here, so the command fails at its first wait. Returns its messages and its error. */
async function run(
  keys: string,
  volumes: string[] = [],
  recreates = false,
  change?: (service: ServicePlan) => void,
): Promise<string> {
  const { plan } = converted(web(keys, 'name: default'))
  change?.(plan.services[0]!)
  const request = { plan, timeoutMs: -1, isNamed: true, removesOrphans: false, recreates, waitsForHealth: false }
  const node = { name: 'node-1', inspectImage: async () => ({ volumes, healthcheck }), warnings: async () => [] }
  const lines: string[] = []
  try {
    for await (const { message } of up(api.client, node, request, new AbortController().signal)) lines.push(message)
  } catch (error) {
    lines.push((error as Error).message)
  }
  return lines.join('\n')
}

test('pull_policy: always pulls before the running service is replaced', async () => {
  await run('')
  expect(await run('pull_policy: always')).toContain('pulling its image')
  expect((await api.client.resource(deployments, 'default').get('web')).metadata!.generation).toBe(1)
})

test("an unchanged service that runs without its image's volumes is not recreated, which would delete its data", async () => {
  await run('')
  expect(await run('', ['/data'])).toContain('up to date')
  expect((await api.client.resource(pods).list()).items).toEqual([])
})

test.each([
  ['is changed', '', 'tty: true', false],
  ['is recreated by force', '', '', true],
  ['had several replicas', 'scale: 2', '', false],
  ['had no replicas', 'scale: 0', '', false],
])("a service gets its image's volumes if it %s", async (_, before, after, recreates) => {
  await run(before)
  expect(await run(after, ['/data'], recreates)).toContain('preparing volumes')
})

test("replicas that would lose their image's volume are refused", async () => {
  const replicas = async () => (await api.client.resource(deployments, 'default').get('web')).spec!.replicas
  await run('')
  expect(await run('scale: 2', ['/data'])).toContain('would lose the image\'s volume "/data"')
  expect(await replicas()).toBe(1)
  await run('scale: 2, tmpfs: /data', ['/data'])
  expect(await replicas()).toBe(2)
  await run('scale: 3', ['/data'])
  expect(await replicas()).toBe(3)
})

test.each([
  ['ran before the check applied', '', 'up to date'],
  ['had disabled it', 'healthcheck: { disable: true }', 'recreated'],
])("a service without its image's health check that %s", async (_, before, result) => {
  await run(before)
  healthcheck = { Test: ['CMD', 'true'] }
  expect(await run('')).toContain(result)
})

test('a service that runs without the ID of its image is recreated only after a build', async () => {
  const withId = (isBuildSkipped: boolean) => (service: ServicePlan) => {
    service.isBuildSkipped = isBuildSkipped
    service.workload.spec!.template.metadata!.annotations = { [imageIdAnnotation]: 'a' }
  }
  await run('')
  expect(await run('', [], false, withId(true))).toContain('up to date')
  expect(await run('', [], false, withId(false))).toContain('recreated')
})
