import { expect, test } from 'bun:test'
import type { Service, ServiceSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { parseSocketTable } from './listeners.ts'
import { reportOf } from './node-report.ts'
import { defaultIpv6Devices, ownIpv6Addresses, transientIpv6Addresses } from './offered-addresses.ts'
import { PortOwners } from './port-owners.ts'

const addresses = ['192.168.1.5', '2001:db8::5']
const listeners = parseSocketTable(
  `   0: B80D0120000000000000000005000000:0016 ${'0'.repeat(32)}:0000 0A 0`,
  'TCP',
  true,
)

const service = (name: string, spec: ServiceSpec, ip?: string): Service => ({
  metadata: { namespace: name, name },
  spec: { clusterIPs: ['fd43::9'], ports: [{ port: 22 }], ...spec },
  status: { loadBalancer: { ingress: ip ? [{ ip }] : [] } },
})

const ownersOf = (...services: Service[]) =>
  new PortOwners({
    services,
    nodes: [],
    own: { name: 'one', report: { ...reportOf({}), addresses, listeners, ranges: ['fd42::/48'] } },
    namespace: () => ({ metadata: { annotations: { 'skein.local/allowed-addresses': 'fd43::50' } } }),
    serviceRanges: ['fd43::/112'],
    apiAddresses: [],
  })

test.each([
  ['2001:DB8:0::05', 'in use by a program of the host'],
  ['fd42::7', "cluster's own ranges"],
  ['fd43::1', "cluster's own ranges"],
  ['fd43::50', 'served'],
  ['2001:db8::80', 'belongs to the Service relayed/relayed'],
  ['2001:db8::81', 'served'],
])('the external IP %s: %s', (address, expected) => {
  const relayed = service('relayed', { type: 'LoadBalancer', clusterIPs: ['10.43.0.9'] }, '2001:db8::80')
  const asking = service('lab', { externalIPs: [address] })
  expect(ownersOf(relayed, asking).firstRefusal(asking) ?? 'served').toContain(expected)
})

test('LoadBalancers of different families can have the same port of a node', () => {
  const services = ['10.43.0.9', 'fd43::9'].map((ip, index) =>
    service(`s${index}`, { type: 'LoadBalancer', clusterIPs: [ip], ports: [{ port: 81 }] }, addresses[index]),
  )
  const owners = ownersOf(...services)
  expect(services.map((one) => owners.firstRefusal(one) ?? owners.places.nodeAddressesOf(one).join())).toEqual(
    addresses,
  )
})

test("a relayed Service's address is not the node's own, but a privacy address is", () => {
  const own = [
    { device: 'eth0', address: 'fd07::abcd' },
    { device: 'lo', address: 'fd77::1' },
  ]
  expect(ownIpv6Addresses([...own, { device: 'lo', address: 'fd80::7' }], ['fd07::abcd', 'fd80::7'])).toEqual(own)
})

test("privacy addresses and default routes are read from the kernel's tables", () => {
  const address = (last: number, flags: string) => `20010db8${'0'.repeat(23)}${last} 02 40 00 ${flags}  eth0\n`
  expect(transientIpv6Addresses(address(1, '80') + address(2, '01') + address(3, '20'))).toEqual([
    '2001:db8::2',
    '2001:db8::3',
  ])
  const route = (metric: string, device: string) => `0 00 0 00 0 ${metric} 1 0 3   ${device}\n`
  expect(defaultIpv6Devices(route('400', 'wlan0') + route('6a', 'eth0') + route('ffffffff', 'lo'))).toEqual([
    'eth0',
    'wlan0',
  ])
})
