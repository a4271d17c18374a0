import { expect, test } from 'bun:test'
import { type AllowRule, type HostChain, type HostRule, placementIn } from './chain.ts'
import { placementCalls, readLegacyChains } from './legacy-chains.ts'

const pods: AllowRule[] = [{ source: '10.42.0.0/16' }, { destination: '10.42.0.0/16' }]
const chain = (rules: Partial<HostRule>[], refusesRest = false): HostChain => ({
  name: 'FORWARD',
  refusesRest,
  rules: rules.map((rule, index) => ({ id: `${index + 1}`, ...rule })),
})
const others = new Map<string, HostChain>([
  ['DOCKER-USER', { ...chain([{ always: 'passed' }]), name: 'DOCKER-USER' }],
  ['zones', { ...chain([{}, { always: { goto: 'public' } }]), name: 'zones' }],
  ['public', { ...chain([{}, { always: { jump: 'loop' } }, { always: 'refused' }]), name: 'public' }],
  ['not-local', { ...chain([{ mayReturn: true }, { always: 'refused' }]), name: 'not-local' }],
  ['loop', { ...chain([{ always: { jump: 'loop' } }]), name: 'loop' }],
])
const own = [{ own: 'from 10.42.0.0/16' }, { own: 'to 10.42.0.0/16' }]
const none = { remove: [], add: [], before: undefined }

test.each<[string, HostChain, object]>([
  ['a chain that refuses nothing is left alone', chain([{}, { always: { jump: 'DOCKER-USER' } }]), none],
  ['a policy that drops: at the end', chain([{ always: { jump: 'DOCKER-USER' } }], true), { ...none, add: pods }],
  ['a last rule that refuses: before it', chain([{}, { always: 'refused' }]), { ...none, add: pods, before: '2' }],
  [
    'a chain that refuses in the end, as those of firewalld: before what leads there',
    chain([{}, { always: { jump: 'zones' } }, { always: 'refused' }]),
    { ...none, add: pods, before: '2' },
  ],
  ['a chain from which some packets return refuses not all', chain([{ always: { jump: 'not-local' } }]), none],
  ['what is there stays', chain([{}, ...own], true), none],
  ['what is missing is put back', chain([{}, own[1]!], true), { ...none, add: [pods[0]] }],
  [
    'what has no effect is placed anew',
    chain([{ always: 'refused' }, ...own]),
    { remove: ['2', '3'], add: pods, before: '1' },
  ],
  ['what is not wanted any more goes', chain([{ own: 'from 10.9.0.0/16' }, ...own], true), { ...none, remove: ['1'] }],
  ['where nothing is refused any more it goes', chain(own), { ...none, remove: ['1', '2'] }],
])('%s', (_, given, expected) => expect(placementIn(given, others, pods)).toEqual(expected as never))

test('the chains of the older iptables', () => {
  const text = [
    '-P INPUT ACCEPT',
    '-P FORWARD DROP',
    '-N ufw-reject-forward',
    '-A FORWARD -s 10.42.0.0/16 -m comment --comment "skein-a b" -j ACCEPT',
    '-A FORWARD ! -i docker0 -o docker0 -j DROP',
    '-A FORWARD -p tcp -m tcp --tcp-flags FIN,SYN SYN -j DROP',
    '-A FORWARD -m comment --comment "all else" -j ufw-reject-forward',
    '-A ufw-reject-forward -j REJECT --reject-with icmp-port-unreachable',
  ]
  const chains = readLegacyChains(text.join('\n'), 'skein-a b')
  const placement = placementIn(chains.get('FORWARD')!, chains, pods)
  expect(placement).toEqual({ remove: [], add: [pods[1]!], before: '4' })
  expect(placementCalls('FORWARD', { ...placement, remove: ['1'] }, 'skein-a b')).toEqual([
    ['-D', 'FORWARD', '1'],
    ['-I', 'FORWARD', '3', '-d', '10.42.0.0/16', '-m', 'comment', '--comment', 'skein-a b', '-j', 'ACCEPT'],
  ])
  const socket: AllowRule = { source: '10.42.0.0/16', destination: '10.44.0.1', protocol: 'udp', port: 28453 }
  const [call] = placementCalls('INPUT', { remove: [], add: [socket] }, 'skein-a')
  // What iptables makes of it.
  const listed = `-P INPUT DROP\n${call!.join(' ').replace('10.44.0.1', '10.44.0.1/32').replace('udp', 'udp -m udp')}`
  const input = readLegacyChains(listed, 'skein-a').get('INPUT')!
  expect(placementIn(input, new Map(), [socket])).toEqual(none)
  const anywhere = placementCalls('INPUT', { remove: [], add: [{ protocol: 'udp', port: 8483 }] }, 'skein-a')
  expect(anywhere[0]!.join(' ')).toBe('-A INPUT -p udp --dport 8483 -m comment --comment skein-a -j ACCEPT')
})
