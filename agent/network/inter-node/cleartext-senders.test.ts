import { expect, test } from 'bun:test'
import { addressOf, parseCidr } from '../address/address.ts'
import { cleartextSenders, ownAddressesFor, senderLocationOf } from './cleartext-senders.ts'
import type { Peer } from './peer.ts'

const peer = (number: number): Peer => ({
  name: `n${number}`,
  nodeAddress: addressOf(`10.44.0.${number}`),
  podCidrs: [parseCidr(`10.42.${number}.0/24`)],
  outerAddresses: [],
})
const networks = [{ link: 2, cidr: parseCidr('192.168.1.0/24'), address: addressOf('192.168.1.1') }]

test('a member on a network of ours sends by routes and VXLAN, one behind a router by VXLAN, an unknown one not at all', () => {
  const places = new Map([
    [peer(2), senderLocationOf([addressOf('192.168.1.2')], networks)],
    [peer(3), senderLocationOf([addressOf('172.16.0.3'), addressOf('fd00::3')], networks)],
    [peer(4), senderLocationOf([], networks)],
  ])
  expect(cleartextSenders(places)).toEqual({
    links: [2],
    sources: ['10.42.2.0/24', '10.44.0.2', '192.168.1.2'],
    overlays: ['172.16.0.3', '192.168.1.2'],
    distant: {},
  })
  expect(ownAddressesFor(places.values(), networks)).toEqual({ '192.168.1.2': '192.168.1.1' })
})

test('private addresses at which no member answers directly lead to the mesh', () => {
  const at = (number: number, ...own: string[]) => ({ ...peer(number), outerAddresses: own.map(addressOf) })
  const places = new Map([
    [at(2, '192.168.1.2'), senderLocationOf([addressOf('192.168.1.2')], networks)],
    [at(3, '192.168.1.2', '192.168.3.2', '51.10.0.3', 'fd00::3'), senderLocationOf([], networks)],
  ])
  expect(cleartextSenders(places).distant).toEqual({ '192.168.3.2': '10.44.0.3' })
})
