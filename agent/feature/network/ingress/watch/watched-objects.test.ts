import { expect, spyOn, test } from 'bun:test'
import { closeMemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import { Item } from '../../../../../api/resource/cache/item.ts'
import { configmaps, customresourcedefinitions, secrets } from '../../../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { WatchedObjects } from './watched-objects.ts'

async function collectGarbage(): Promise<void> {
  // The target of a WeakRef stays alive until the turn of the event loop ends.
  await new Promise(setImmediate)
  Bun.gc(true)
}

test('ConfigMaps, Secrets and CRDs are parsed only when they are read, and Secrets keep their identity', async () => {
  const api = await openMemoryApi()
  const { client } = api
  await client.resource(configmaps, 'default').create({ metadata: { name: 'map' }, data: { a: '1' } })
  await client.resource(secrets, 'default').create({ metadata: { name: 'secret' } })
  await client.resource(customresourcedefinitions).create({
    metadata: { name: 'things.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Thing', plural: 'things' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
    },
  })
  await collectGarbage()
  const parse = spyOn(Item.prototype, 'parse')
  const objects = new WatchedObjects(
    client,
    () => [],
    silentLogger,
    () => {},
  )
  try {
    objects.follow(configmaps)
    objects.follow(secrets)
    await objects.synced()
    expect(parse).not.toHaveBeenCalled()
    const read = new WeakSet([objects.get(secrets, 'default/secret')!])
    await collectGarbage()
    expect(read.has(objects.get(secrets, 'default/secret')!)).toBe(true)
    expect(objects.get(configmaps, 'default/map')?.data).toEqual({ a: '1' })
  } finally {
    parse.mockRestore()
    objects.stop()
    await closeMemoryApi(api)
  }
})
