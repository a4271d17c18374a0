import { expect, test } from 'bun:test'
import { lanAddress } from './host-facts.ts'
import { defaultDevices, detectAddresses } from './offered-addresses.ts'

test.each([
  ['a global IPv6 address', 'eth0=2001:db8::1 eth0=192.168.1.5', 'eth0', '192.168.1.5'],
  ['two networks', 'eth0=10.0.0.5 eth1=192.168.1.5', 'eth1', '192.168.1.5'],
  ['docker0 and a VPN, without a default route', 'docker0=172.17.0.1 wg0=10.8.0.2 eth0=192.168.1.5', '', '192.168.1.5'],
  ['a default route through a VPN', 'tun0=198.18.0.2 eth0=192.168.1.5', 'tun0 eth0', '192.168.1.5'],
  ['a bridge that is named like those of Docker', 'br-1a2b=172.18.0.1 br-lan=192.168.1.5', 'br-lan', '192.168.1.5'],
  ['a public and a private address on one device', 'eth0=10.0.0.5 eth0=51.10.0.1 eth1=10.1.0.5', 'eth0', '51.10.0.1'],
  ['a public address on a second device', 'eth0=192.168.1.5 eth1=51.10.0.1', 'eth0', '51.10.0.1 192.168.1.5'],
  ['only a VPN', 'lo=127.0.0.1 tailscale0=100.64.0.7', '', '100.64.0.7'],
  ['only IPv6', 'eth0=2001:db8::1', '', ''],
])('%s', (_, given, defaults, expected) => {
  const all = given.split(' ').map((pair) => ({ device: pair.split('=')[0]!, address: pair.split('=')[1]! }))
  expect(detectAddresses(all, defaults.split(' ')).join(' ')).toBe(expected)
})

test('the default route with the lowest metric comes first', () => {
  const table = [
    'Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT',
    'tun0\t00000000\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0',
    'wlan0\t00000000\t0101A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0',
    'eth0\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0',
  ]
  expect(defaultDevices(table.join('\n'))).toEqual(['eth0', 'wlan0'])
})

test('another network never replaces a missing --node-ip as the LAN address', () => {
  const withFlag = (...nodeIps: string[]) =>
    lanAddress(() => false, nodeIps, [{ device: 'eth0', address: '51.10.0.1' }])
  expect(withFlag('192.168.1.5')).toBeUndefined()
  expect(withFlag('192.168.1.5', '51.10.0.1')).toBe('51.10.0.1')
  expect(withFlag('2001:db8::1')).toBe('51.10.0.1')
})
