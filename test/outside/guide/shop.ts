/** What the guide for shops needs: a public server, and two servers and a witness behind NAT. */
import type { World } from './world.ts'

const officeAddress = '51.10.0.2'

export async function openShop(world: World): Promise<void> {
  const segment = await (await world.open(['hub-postgres'])).segment()
  // The bridge puts the host itself on the public segment.
  const { host: office } = await segment.publicHost('office', 2)
  await office.output(['ip', '-batch', '-'], {
    stdin: 'address flush dev wan\nlink add lan up type bridge\nlink set wan master lan\n',
  })
  const { router: shop } = await segment.network('shop', 1, 'plain')
  await segment.expireUdpMappings(shop, 30)
  const names = { 'server-1': officeAddress }
  await world.addHost('server-1', office, 4, names)
  await world.addHost('server-2', shop, 2, names)
  await world.addHost('server-3', shop, 3, names)
  await world.addHost('witness', shop, 9, names)
  await world.output(
    'server-1',
    `set -e; ip address flush dev eth0; ip address add ${officeAddress}/24 dev eth0; ip route replace default via 51.10.0.254`,
  )
  await world.addLaptop((await segment.site('laptop', 3, 'plain')).host, '192.168.3.1', names)
}
