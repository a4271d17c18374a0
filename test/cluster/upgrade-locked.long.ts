import { afterAll, expect } from 'bun:test'
import { testIf } from '../lab/conditional.ts'
import { hasFscrypt } from '../lab/encrypted-disk.ts'
import { LockedSite } from '../lab/locked-site.ts'
import { checksumOf, UpgradeScene } from '../lab/sites/upgrade-scene.ts'

let site: LockedSite
afterAll(() => site?.close(), 300_000)

testIf(hasFscrypt, 'needs fscrypt')(
  'an encrypted node and an edge node are upgraded, within the transfer hours and without unlocking',
  async () => {
    site = await LockedSite.open('uplock')
    const equipment = (name: string) => ({ flags: ['--dht', 'none', '--site', name], images: [] })
    const hub = await site.lab.publicServer('hub', 1, equipment('cloud'))
    const [till, kiosk] = [
      await site.server('till', 2, equipment('shop')),
      await site.server('kiosk', 3, equipment('shop')),
    ]
    await site.found(hub)
    await till.start(['--join', await hub.token()])
    await kiosk.start(['--join', await hub.token('--edge')])
    for (const server of [till, kiosk]) await server.ready()
    await site.enable(till, 'manual')
    const scene = new UpgradeScene({ servers: [hub, till, kiosk] })
    await scene.trust()
    const later = new Date(Date.now() + 6 * 3_600_000).toISOString().slice(11, 13)
    await hub.ask('bandwidth', 'set', 'shop', '--hours', `daily ${later}:00-${later}:30 UTC`)
    const next = await scene.release('next')
    await scene.start(next)
    await scene.until(({ nodes }) =>
      nodes.some(({ name, message }) => name === 'till' && message?.includes('transfer hours')),
    )
    await hub.ask('bandwidth', 'set', 'shop', '--hours', 'daily 00:00-24:00 UTC', '--download', '20k')
    await scene.until('Upgraded')
    expect(await scene.checksums()).toEqual([await checksumOf(next)])
  },
  900_000,
)
