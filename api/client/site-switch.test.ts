import { afterEach, beforeEach, expect, test } from 'bun:test'
import { failureOf } from '../../test/lab/failure.ts'
import { closeMemoryApi, type MemoryApi, openMemoryApi } from '../local/test/memory-api.ts'
import { configmaps } from '../schema/generated/resources.ts'
import { SiteSwitch } from './site-switch.ts'

let main: MemoryApi
let branch: MemoryApi
let sites: SiteSwitch
const maps = (client = sites.client('worker')) => client.resource(configmaps, 'default')
const local = { resourceVersion: '0' }

beforeEach(async () => {
  main = await openMemoryApi()
  branch = await openMemoryApi()
  sites = new SiteSwitch(main.api.client)
  await maps(main.client).create({ metadata: { name: 'a' }, data: { side: 'main' } })
  await maps(branch.client).create({ metadata: { name: 'a' }, data: { side: 'branch' } })
})
afterEach(() => Promise.all([main, branch].map(closeMemoryApi)))

test("an existing client follows each switch, but a leader's client stays on main", async () => {
  const client = maps()
  sites.follow(branch.api.client)
  expect((await client.get('a', local)).data).toEqual({ side: 'branch' })
  expect((await maps(sites.client('leader').fenced(1)).get('a')).data).toEqual({ side: 'main' })
  sites.follow(undefined)
  expect((await client.get('a')).data).toEqual({ side: 'main' })
})

test('linearizable reads fail on a branch, also if they began before the switch', async () => {
  const early = failureOf(maps().list())
  sites.follow(branch.api.client)
  expect(await early).toMatchObject({ code: 503 })
  expect(await failureOf(maps().list())).toMatchObject({ code: 503 })
})

test('a switch expires open watches, and watches that resume from the other store', async () => {
  const { resourceVersion } = (await maps().list()).metadata
  const watch = () => failureOf(Array.fromAsync(maps().watch({ resourceVersion })))
  const open = watch()
  await maps().get('a')
  sites.follow(branch.api.client)
  expect(await open).toMatchObject({ reason: 'Expired' })
  expect(await watch()).toMatchObject({ reason: 'Expired' })
})
