import { expect, test } from 'bun:test'
import { reachableAt, tokenOrder } from '../../mesh/node/addresses.ts'
import { memberFlags } from './flags.ts'
import { type DhtReach, joinReachWarning } from './own-addresses.ts'

const at = (flags: object, addresses: string[]) =>
  reachableAt(memberFlags.parse({ name: 'a', ...flags }).mesh, addresses)

test('listening everywhere: every address of the machine, what is advertised first', () => {
  expect(at({ advertise: ['shop.example.com', '51.10.0.9:7000'] }, ['192.168.1.10', '10.0.0.2'])).toEqual({
    udp: ['shop.example.com:6444', '51.10.0.9:7000', '192.168.1.10:6444', '10.0.0.2:6444'],
    webSocket: [
      'ws://shop.example.com:6444/skein',
      'ws://51.10.0.9:7000/skein',
      'ws://192.168.1.10:6444/skein',
      'ws://10.0.0.2:6444/skein',
    ],
  })
})

test('listening on one address: that one', () => {
  expect(at({ meshListen: '10.0.0.2:7946' }, ['192.168.1.10', '10.0.0.2']).udp).toEqual(['10.0.0.2:7946'])
})

test('IPv6 addresses stand in brackets', () => {
  expect(at({ meshListen: '[::]:6444', advertise: ['2001:db8::9'] }, ['2001:db8::1', '10.0.0.2']).udp).toEqual([
    '[2001:db8::9]:6444',
    '[2001:db8::1]:6444',
    '10.0.0.2:6444',
  ])
})

test('a token with only private addresses gets a warning', () => {
  const members = ['192.168.1.5:6444', '[fd00::5]:6444']
  expect(joinReachWarning({ members, rendezvous: [] })).toContain('192.168.1.5:6444 cannot join')
  expect(joinReachWarning({ members, rendezvous: ['meet.test:49737'] })).toBeUndefined()
  for (const member of ['51.10.0.1:6444', 'shop.test:6444'])
    expect(joinReachWarning({ members: [member], rendezvous: [] })).toBeUndefined()
})

test.each<[DhtReach, string | undefined]>([
  [{ dht: 'works', nat: 'plain' }, undefined],
  [{ dht: 'works', nat: 'random', isMapped: true }, undefined],
  [{ dht: 'works', nat: 'random' }, 'random ports'],
  [{ dht: 'silent', nat: 'plain' }, 'does not respond here'],
  [{ dht: 'unknown', nat: 'unknown' }, 'cannot connect all NAT routers'],
])('the warning for a token that depends on the DHT, with %j', (reach, expected) => {
  const warning = joinReachWarning({ members: ['192.168.1.5:6444'], rendezvous: [] }, reach)
  expect(warning).toEqual(expected && expect.stringContaining(expected))
})

test("IPv6 addresses do not displace a public member from a token's six endpoints", () => {
  const of = (last: number) => [`192.168.1.${last}:6444`, `[fd00::${last}]:6444`, `[2001:db8::${last}]:6444`]
  expect(tokenOrder(of(1), [...of(2), ...of(3), ...of(4), '51.10.0.1:6444']).slice(0, 6)).toEqual([
    '192.168.1.1:6444',
    '51.10.0.1:6444',
    '192.168.1.2:6444',
    '192.168.1.3:6444',
    '[2001:db8::1]:6444',
    '[2001:db8::2]:6444',
  ])
})
