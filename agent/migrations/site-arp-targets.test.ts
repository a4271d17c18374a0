/** The API of each release wrote its fixture: the CRD, and Sites with `spec.witnesses`, with `spec.arpTargets` and with neither. */
import { expect, test } from 'bun:test'
import { startLocalApi } from '../../api/local/local-api.ts'
import { type SiteSpec, sites } from '../../api/object/site-kind.ts'
import { systemClock as clock } from '../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import of040 from '../../test/fixtures/site-witnesses/0.4.0.json'
import of060 from '../../test/fixtures/site-witnesses/0.6.0.json'
import { writeCrds } from '../control/controller-runtime/crd-installer.ts'
import { siteCrds } from '../feature/sites/sites/state.ts'
import { dataDirectoryAt } from '../framework/data-directory.ts'
import type { MigratedCluster } from './migration.ts'
import { siteArpTargets } from './site-arp-targets.ts'

const common = { office: { home: true }, shop: { lostAfter: '2d', arpTargets: ['192.168.2.9'] } }

test.each<[string, Record<string, string>, Record<string, SiteSpec>]>([
  ['0.4.0', of040, common],
  ['0.6.0', of060, { ...common, depot: { arpTargets: ['192.168.3.9'] } }],
])('the Sites of release %s keep their ARP targets under the current CRD', async (_, entries, expected) => {
  await using cleanup = new AsyncDisposableStack()
  const store = cleanup.adopt(new MemoryStore({ clock }), (one) => one.close())
  await store.commit({
    id: { origin: 'fixture', counter: 1 },
    class: 'durable',
    author: { user: 'fixture', peer: 'a' },
    preconditions: [],
    changes: Object.entries(entries).map(([key, text]) => ({ key, value: Buffer.from(text) })),
  })
  const api = cleanup.adopt(await startLocalApi({ store, clock, log, peer: 'a' }), (one) => one.stop())
  const client = api.client('system:skein:migration')
  const cluster: MigratedCluster = {
    view: api.registry.view(),
    client,
    store,
    nodeName: 'a',
    directory: dataDirectoryAt('/nonexistent'),
    isConfirmed: false,
  }
  const specs = async (): Promise<Record<string, SiteSpec | undefined>> =>
    Object.fromEntries((await client.resource(sites).list()).items.map(({ metadata, spec }) => [metadata!.name, spec]))

  for (const write of await siteArpTargets.plan(cluster)) await write()
  expect(await specs()).toEqual(expected)
  expect(await siteArpTargets.plan(cluster)).toEqual([])
  await writeCrds(client, siteCrds)
  expect(await specs()).toEqual(expected)
})
