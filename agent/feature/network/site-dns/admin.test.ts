import { afterEach, beforeEach, expect, test } from 'bun:test'
import { closeMemoryApi, openMemoryApi } from '../../../../api/local/test/memory-api.ts'
import { namespaces, secrets } from '../../../../api/schema/generated/resources.ts'
import { addZone, listZones, removeZone } from './admin.ts'
import { zoneState } from './shared/report.ts'
import type { SitePeers } from './site-peers.ts'
import { storedZones } from './stored-zones.ts'

const sites = new Map(['hub', 'shop', 'depot'].map((site) => [site, []]))
const peers = { ownSite: 'hub', bySite: () => sites } as unknown as SitePeers
const zone = 'z.test'
const server = { server: 'ns', key: 'hmac-sha256:old:aGk=' }
let api: Awaited<ReturnType<typeof openMemoryApi>>

beforeEach(async () => {
  api = await openMemoryApi()
  await api.client.resource(namespaces).create({ metadata: { name: 'kube-system' } })
})
afterEach(() => closeMemoryApi(api))

const add = (settings: Record<string, string>) => addZone(api.client, peers, { zone, ...settings }, true).catch(String)
const remove = () => removeZone(api.client, { zone, keepsRecords: false }).catch(String)
const stored = async () => storedZones((await api.client.resource(secrets, 'kube-system').list()).items)

test('one flag changes the zone of another site, unless several sites have it', async () => {
  await add({ ...server, site: 'shop' })
  expect(await add({ key: 'hmac-sha256:new:aGk=' })).toEqual({ zone, site: 'shop' })
  expect(await add({ server: 'ns-of-hub' })).toContain('--key-file')
  expect(await stored()).toMatchObject([{ key: { name: 'new' } }])
  await add({ ...server, site: 'depot' })
  for (const error of [await add({ namespaces: 'a' }), await remove()])
    expect(error).toContain('(depot, shop): give --site')
  expect(await add(server)).toEqual({ zone, site: 'hub' })
  expect(await add({ namespaces: 'a' })).toEqual({ zone, site: 'hub' })
})

test('restricting mDNS in one site does not turn it on in all sites', async () => {
  await add({ zone: 'local', site: 'shop' })
  await add({ zone: 'local', namespaces: 'a' })
  expect(await stored()).toMatchObject([{ site: 'shop', namespaces: ['a'] }])
  expect(await add({ zone: 'local' })).toEqual({ zone: 'local', site: '*' })
})

test("a site's own mDNS settings start from those for all sites", async () => {
  await add({ zone: 'local', namespaces: 'a' })
  await add({ zone: 'local', site: 'shop', addresses: 'all' })
  expect(await stored()).toMatchObject([{ namespaces: ['a'] }, { namespaces: ['a'] }])
})

test('a removal that cannot finish says how to go on', async () => {
  await add(server)
  await remove()
  const [report] = await listZones(await stored(), peers, () => [])
  expect(zoneState(report!)).toMatch(/^removing: the site has no full peer.*--keep-records/)
  expect(await add({ ...server, 'owner-id': 'default' })).toContain('wait until skein dns list no longer shows it')
})

test('an allowed name must be in the zone', async () => {
  expect(await add({ ...server, 'allow-names': 'wpad' })).toContain('--allow-names: expected full names in the zone')
  expect(await add({ ...server, 'allow-names': 'Z.Test., *.z.test' })).toEqual({ zone, site: 'hub' })
})
