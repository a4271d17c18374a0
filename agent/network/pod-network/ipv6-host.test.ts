import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { until } from '../../../test/lab/until.ts'
import { closeDescriptor, openSocket, send, setSocketOption } from '../netlink/libc.ts'
import { uint32 } from '../netlink/message.ts'
import { RouteNetlink } from '../netlink/route.ts'
import { beginConnect } from '../probe/system-calls.ts'
import { join, Namespace } from '../test/namespace.ts'
import { enableForwarding } from './forwarding.ts'
import { keepRouterAdvertisements } from './ipv6-host.ts'

const [host, router] = [new Namespace('ra-host'), new Namespace('ra-router')]
const stateDirectory = mkdtempSync(`${tmpdir()}/skein-ra-`)
const netlink = host.enter(() => new RouteNetlink())

afterAll(() => {
  netlink.close()
  host.remove()
  router.remove()
  rmSync(stateDirectory, { recursive: true })
})

/** Sends a router advertisement with a lifetime of 30 minutes. The kernel adds the checksum. */
function advertise(): void {
  const [inet6, raw, icmp6, ipv6Level, unicastHops, socketLevel, bindToDevice] = [10, 3, 58, 41, 16, 1, 25]
  const fd = router.enter(() => openSocket(inet6, raw, icmp6))
  try {
    setSocketOption(fd, ipv6Level, unicastHops, uint32(255))
    setSocketOption(fd, socketLevel, bindToDevice, Buffer.from('lan\0'))
    beginConnect(fd, 'fe80::2', 0)
    send(fd, Uint8Array.of(134, 0, 0, 0, 64, 0, 7, 8, ...new Uint8Array(8)))
  } finally {
    closeDescriptor(fd)
  }
}

test('a host keeps its advertised default route when forwarding is turned on, and pods cannot advertise one', async () => {
  join([host, 'eth0'], [router, 'lan'])
  host.sh('ip address add fe80::2/64 dev eth0 nodad')
  router.sh('ip address add fe80::1/64 dev lan nodad')
  const hasRoute = () => host.sh('ip -6 route show default').includes('proto ra')
  await until('the host has a default route', () => {
    advertise()
    return hasRoute()
  })
  host.enter(() => enableForwarding('IPv6', netlink, stateDirectory))
  expect(host.sh('sysctl -n net.ipv6.conf.all.forwarding')).toBe('1\n')
  expect(hasRoute()).toBe(true)

  host.sh('ip link add wwan0 type veth peer name vethpod')
  host.enter(() => keepRouterAdvertisements(netlink, stateDirectory))
  expect(host.sh('sysctl -n net.ipv6.conf.wwan0.accept_ra net.ipv6.conf.vethpod.accept_ra')).toBe('2\n1\n')
}, 120_000)
