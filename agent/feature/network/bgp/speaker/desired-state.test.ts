import { expect, test } from 'bun:test'
import { addressOf, parseCidr } from '../../../../network/address/address.ts'
import { readPeer } from '../model/peer.ts'
import type { PlannedPeer } from '../model/plan.ts'
import { configurationText } from './configuration.ts'
import { desiredState } from './desired-state.ts'
import { pathTo } from './host-network.ts'

function stateOf({
  peer = {} as Partial<PlannedPeer>,
  address = '203.0.113.9',
  podOn = 'n',
  labels = {},
  podClients = [] as string[],
  alwaysEncrypts = false,
  hasOtherBird = false,
  isShuttingDown = false,
  otherReason = 'KubeletReady',
}) {
  const peers = [
    {
      ...readPeer({ spec: { myASN: 1, peerASN: 2, peerAddress: '192.168.1.1' } }),
      name: 'router',
      nodes: ['n'],
      ...peer,
    },
  ]
  const routes = [{ address, prefix: `${address}/32`, services: ['default/web'] }]
  const advertisements = [{ key: 'a', nodes: ['n', 'other'], spec: {}, communities: [], podClients, routes }]
  return desiredState(
    { peers, advertisements, problems: [] },
    {
      nodeName: 'n',
      alwaysEncrypts,
      hasOtherBird,
      isShuttingDown,
      podRanges: ['10.42.1.0/24', 'fd10:42:0:1::/64'],
      clusterRanges: ['10.42.0.0/16'],
      meshHosts: ['172.16.0.9', 'rendezvous.example'],
      host: {
        addresses: [{ link: 2, address: addressOf('192.168.1.11'), prefixLength: 24 }],
        routes: [
          { link: 2, protocol: 3, destination: parseCidr('0.0.0.0/0'), gateway: addressOf('192.168.1.254') },
          { link: 3, protocol: 3, destination: parseCidr('10.42.1.7/32') },
        ],
      },
      access: {
        isProxyServing: () => false,
        nodes: () => [
          { metadata: { name: 'n', labels } },
          {
            metadata: { name: 'other' },
            status: { conditions: [{ type: 'Ready', status: 'True', reason: otherReason }] },
          },
        ],
        service: () => ({
          spec: { externalTrafficPolicy: 'Local' },
          status: { loadBalancer: { ingress: [{ ip: address }] } },
        }),
        slices: () => [{ addressType: 'IPv4', endpoints: [{ addresses: ['10.42.1.7'], nodeName: podOn }] }],
      },
    },
  )
}

test.each<[Parameters<typeof stateOf>[0], string[], number]>([
  [{}, ['203.0.113.9/32'], 0],
  [{ podOn: 'other' }, [], 0],
  [{ isShuttingDown: true }, [], 0],
  [{ isShuttingDown: true, otherReason: 'NodeShuttingDown' }, ['203.0.113.9/32'], 0],
  [{ labels: { 'node.kubernetes.io/exclude-from-external-load-balancers': '' } }, [], 0],
  [{ address: '192.168.1.254' }, [], 1],
  [{ podClients: ['fd00::/8'] }, ['203.0.113.9/32', 'fd10:42:0:1::/64'], 0],
  [{ podClients: ['10.0.0.0/8'], alwaysEncrypts: true }, ['203.0.113.9/32'], 1],
])('%j announces %j', (options, prefixes, warningCount) => {
  const { announcements, warnings } = stateOf(options)
  expect([announcements[0]!.prefixes, warnings.length]).toEqual([prefixes, warningCount])
})

test.each<[Partial<PlannedPeer>, string]>([
  [{ address: '192.168.1.11' }, 'own address'],
  [{ address: '192.168.2.1' }, 'not on a network'],
  [{ source: '192.168.1.12' }, 'does not have the sourceAddress'],
  [{ imports: ['10.0.0.0/8'] }, 'another BIRD'],
])('%j gets no session', (peer, text) => {
  expect(stateOf({ peer, hasOtherBird: true }).obstacles.get('router')).toContain(text)
})

test('a temporary IPv6 address is used only if the node has no other', () => {
  const peer = readPeer({ spec: { myASN: 1, peerASN: 2, peerAddress: 'fd07::1' } })
  const pathFrom = (...texts: string[]) =>
    pathTo(peer, {
      routes: [],
      addresses: texts.map((text) => ({ link: 2, address: addressOf(text), prefixLength: 64 })),
      transientAddresses: ['fd07::abcd'],
    })
  expect(pathFrom('fd07::abcd', 'fd07::11')).toMatchObject({ own: { IPv6: 'fd07::11' } })
  expect(pathFrom('fd07::abcd')).toMatchObject({ own: { IPv6: 'fd07::abcd' } })
})

test('the paths to pods, routers and other nodes are protected from imports', () => {
  expect(stateOf({}).protectedNetworks.sort().join(' ')).toBe(
    '10.42.0.0/16 172.16.0.9/32 192.168.1.0/24 192.168.1.1/32 192.168.1.254/32 203.0.113.9/32',
  )
  expect(configurationText(stateOf({}))).not.toContain('kernel')
})

test('no text of a damaged plan reaches the configuration', () => {
  const text = '1"; include "x'
  expect(configurationText(stateOf({ peer: { name: text } }))).not.toContain('include')
  for (const key of [
    'address',
    'port',
    'localAsn',
    'remoteAsn',
    'routerId',
    'holdSeconds',
    'keepaliveSeconds',
    'connectSeconds',
    'password',
  ])
    expect(() => configurationText(stateOf({ peer: { [key]: text } }))).toThrow()
})
