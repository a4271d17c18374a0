import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { webDeployment } from '../lab/sites/shop.ts'
import { configMapsPath, HostApi } from './host-api.ts'
import {
  conflictNames,
  containerFingerprint,
  openBranch,
  type SceneContext,
  secondsSince,
  untilConnected,
  untilServing,
} from './scene.ts'

const randomData = () => ({ data: { value: randomBytes(768).toString('base64') } })
const deploymentCount = 10
const kinds = [
  { path: configMapsPath, count: 70, create: randomData, change: randomData },
  { path: '/api/v1/namespaces/retail/secrets', count: 20, create: randomData, change: randomData },
  {
    path: '/apis/apps/v1/namespaces/retail/deployments',
    count: deploymentCount,
    create: (name: string) => webDeployment(name, 1, 'shop'),
    change: () => ({ spec: { template: { metadata: { annotations: { version: '2' } } } } }),
  },
]
const objects = kinds.flatMap((kind) =>
  Array.from({ length: kind.count }, (_, at) => ({ ...kind, name: `item-${at}` })),
)

/** Changes 100 objects on a branch, and times their merge from the line's return. */
export async function playSlowLine({ shop, print }: SceneContext): Promise<string> {
  using main = new HostApi(shop.office, 'main')
  using site = new HostApi(shop.servers[0]!, 'site')
  for (const { path, name, create } of objects) await main.call('POST', path, { metadata: { name }, ...create(name) })
  await untilServing(shop, shop.servers[0]!, deploymentCount)
  await openBranch(shop)
  const written: object[] = []
  for (const { path, name, change } of objects)
    written.push(await site.call('PATCH', `${path}/${name}`, { metadata: { labels: { changed: 'yes' } }, ...change() }))
  await shop.until('the Deployments are rolled out', async () =>
    (await shop.pods(shop.servers[0]!)).every(({ metadata }) => metadata!.annotations?.version === '2'),
  )
  await untilServing(shop, shop.servers[0]!, deploymentCount)
  const before = await containerFingerprint(shop.servers)

  const countMerged = async () => {
    const lists = kinds.map(({ path }) => main.call<{ items: object[] }>('GET', `${path}?labelSelector=changed`))
    return (await Promise.all(lists)).flatMap(({ items }) => items).length
  }
  print('the line returns')
  const returnMs = Date.now()
  await shop.restoreLine()
  await shop.until('the merge begins', async () => (await countMerged()) > 0)
  print(`the first object is merged after ${secondsSince(returnMs)} s`)
  await shop.until('all objects are merged', async () => (await countMerged()) === objects.length)
  const seconds = secondsSince(returnMs)
  print(`all are merged after ${seconds} s`)
  await untilConnected(shop)
  await untilServing(shop, shop.office, deploymentCount)
  print(`the shop follows main after ${secondsSince(returnMs)} s`)
  const contents = ({ data, spec }: { data?: unknown; spec?: unknown }) => data ?? spec
  for (const [at, { path, name }] of objects.entries())
    assert.deepEqual(contents(await main.call('GET', `${path}/${name}`)), contents(written[at]!))
  assert.deepEqual(await conflictNames(shop), [])
  assert.deepEqual(await containerFingerprint(shop.servers), before, 'a container started or stopped at the return')
  return `${objects.length} objects merged after ${seconds} s`
}
