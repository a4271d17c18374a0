// Rotation: failover hosts
/**
 * The class `mirrored` on two servers, in namespaces that are bound to no site. Head office is cordoned, and is the only voter. Only the
 * group `hosts` needs real hosts.
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { selectGroups } from '../lab/groups.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { Shop, smallShop } from '../lab/sites/shop.ts'
import * as admin from './mirror-admin-scenes.ts'
import { drain, endAgents, killPrimary, provision, pullCable, removeDatabase } from './mirror-scenes.ts'

setDefaultTimeout(3600_000)

const conversion = { 'a local-path volume is converted': admin.convert }

/** Each group has its own cluster, and its scenes build on each other. */
const groups: Record<string, Record<string, (till: LanTill) => Promise<unknown>>> = {
  failover: {
    'PostgreSQL runs on a new volume, which has a copy at head office': provision,
    'a drain loses nothing': drain,
    'with the cable pulled, only one side acknowledges': pullCable,
    'the pod starts elsewhere when the primary dies': killPrimary,
    'the pod does not notice that the agents are killed or stopped': endAgents,
    'the database can be deleted': removeDatabase,
    ...conversion,
    'a deleted volume is undeleted': admin.undelete,
    'both versions can be read after a mistaken promote --force': admin.forceBoth,
    'a backup is restored into a new volume, which is then purged': admin.restoreAndPurge,
    "a Service does not get a mirror's connections": admin.sharePort,
  },
  hosts: {
    ...conversion,
    'a primary unmounts when its machine shuts down': admin.shutDownPrimary,
    'a mirror follows a changed address through a firewall': admin.changeAddress,
    'a primary with a full disk gives up its mirror, and writes when there is room': admin.fillDisk,
    'a mirror moves to a storage network and a second disk, and waits while that network is down': admin.useOwnHardware,
    'uninstalling the primary leaves no device behind': admin.uninstallPrimary,
  },
}

const chosen = selectGroups(Object.entries(groups).map(([name, scenes]) => ({ name, scenes })))

describe.each(chosen)('$name', ({ name, scenes }) => {
  let till: LanTill

  beforeAll(async () => {
    const hosts = name === 'hosts' ? { realHosts: [{}, {}] } : { realHosts: [], diskMb: 8000 }
    const options = { ...smallShop, flags: [], images: ['busybox', 'postgres'], ...hosts }
    till = new LanTill(await Shop.open(`mirror-${name}`, options))
    const { cluster, office } = till.shop
    till.shop.patienceMs = 600_000
    await cluster.start()
    await office.kubectl(['cordon', office.name])
    await office.kubectl(['create', 'namespace', 'retail'])
  })
  afterAll(() => till?.close())

  test.each(Object.entries(scenes))('%s', async (_, scene) => {
    const printed = await scene(till)
    if (printed) console.log(printed)
    expect(till.servers.filter(({ reboots }) => reboots > 0)).toEqual([])
  })
})
