import { expect, test } from 'bun:test'
import { tmpdir } from 'node:os'
import { peerOf } from '../../network/inter-node/peer.ts'
import { readMachine } from './machine.ts'

test.each([true, false])('a node shows its public addresses as such, whichever device they are on: %p', (isLater) => {
  const { addresses } = readMachine({
    dataDirectory: tmpdir(),
    nodeName: 'a',
    nodeAddress: '10.44.0.1',
    runtimeVersion: 'containerd://1.7.24',
    externalAddresses: () => ['192.168.1.2', 'fd00::2', '51.10.0.1', '2001:db8::1', '10.0.0.2'],
    tellsPrivateApart: () => isLater,
  })
  const of = (kind: string) => addresses.filter(({ type }) => type === kind).map(({ address }) => address)
  const own = ['192.168.1.2', 'fd00::2', '10.0.0.2']
  expect(of('InternalIP')).toEqual(['10.44.0.1', ...(isLater ? own : [])])
  // Nodes of release 0.1 look for all of them here.
  expect(of('ExternalIP')).toEqual(['51.10.0.1', '2001:db8::1', ...(isLater ? [] : own)])
})

test.each(['192.168.1.20', '51.10.0.1'])('the LAN address %s comes first, and other nodes route as before', (lan) => {
  const nodeWith = (address?: string) => {
    const { addresses } = readMachine({
      dataDirectory: '/',
      nodeName: 'a',
      nodeAddress: '10.44.0.1',
      lanAddress: () => address,
      externalAddresses: () => ['192.168.1.20', '51.10.0.1'],
      tellsPrivateApart: () => true,
      runtimeVersion: '',
    })
    return { metadata: { name: 'a' }, spec: { podCIDR: '10.42.1.0/24' }, status: { addresses } }
  }
  expect(nodeWith(lan).status.addresses[0]).toEqual({ type: 'ExternalIP', address: lan })
  expect(peerOf(nodeWith(lan))).toEqual(peerOf(nodeWith()))
})
