import { expect, test } from 'bun:test'
import { startLocalApi } from '../../../../api/local/local-api.ts'
import { siteLabel, verdictAnnotation } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { markLost, readSites, renameSite, setHome, showSite } from './admin.ts'
import { SiteSettings } from './site-settings.ts'
import { siteLab } from './test/site-lab.ts'
import { listText } from './text.ts'

test('a renamed site keeps its settings, and its name when a neighbour gets --site', async () => {
  await using lab = await siteLab()
  const { client } = lab
  const settings = new SiteSettings([], lab.api.registry.view())
  await lab.untilSites('site-a*:a,b site-c:c,d')
  const [labels, values] = [{ size: 'large' }, { till: '7' }]
  await client.resource(sites).patch('site-a', { metadata: { labels }, spec: { values } }, { type: 'merge' })
  await renameSite(client, settings, 'site-a', 'office')
  await lab.untilSites('office*:a,b site-c:c,d')
  expect(await showSite(client, [], 'office')).toMatchObject({ labels, values })
  await lab.announce('b', 'shop')
  await lab.untilSites('office*:a shop:b site-c:c,d')

  await expect(renameSite(client, settings, 'shop', 'x')).rejects.toThrow('change that setting on b')
  await expect(renameSite(client, settings, 'office', 'shop')).rejects.toThrow('already exists')
  await expect(renameSite(client, settings, 'office', 'My Shop')).rejects.toThrow('lower-case')
  await expect(markLost(client, 'office')).rejects.toThrow('not cut off')
  await expect(setHome(client, 'typo')).rejects.toThrow('there is no site')
}, 30_000)

test('a lost site is not renamed, because its branch still uses the old name', async () => {
  const api = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'a' })
  await using _ = { [Symbol.asyncDispose]: () => api.stop() }
  const client = api.client('alice')
  const settings = new SiteSettings([], api.registry.view())
  const metadata = { name: 'a', labels: { [siteLabel]: 'shop' }, annotations: { [verdictAnnotation]: 'lost' } }
  await client.resource(nodes).create({ metadata })
  await expect(renameSite(client, settings, 'shop', 'store')).rejects.toThrow('is cut off')
})

test('sites are listed without the CRD, and choosing a home site installs it', async () => {
  await using lab = await siteLab({ voters: ['a', 'b', 'c'], installsCrd: false })
  await lab.until(async () => (await readSites(lab.client, [])).summaries.length === 2)
  await setHome(lab.client, 'site-c')
  await lab.untilSites('site-a:a,b site-c*:c,d')
  await setHome(lab.client, 'site-a')
  await lab.untilSites('site-a*:a,b site-c:c,d')
}, 30_000)

test('only a terminal gets the evidence below the list', () => {
  const nodes = [{ name: 'a1', ready: false, voter: true, status: { state: 'dead' as const, evidence: 'no ARP' } }]
  const sites = [{ name: 'a', phase: 'Ready' as const, home: true, lostAfter: '', nodes }]
  expect(listText({ sites, current: true }, true)).toContain('no ARP')
  expect(listText({ sites, current: true }, false).split('\n')).toHaveLength(2)
})
