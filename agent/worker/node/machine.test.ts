import { expect, test } from 'bun:test'
import { tmpdir } from 'node:os'
import { peerOf } from '../../network/inter-node/peer.ts'
import { hostIps, readMachine } from './machine.ts'
import { rookAnnotationPatch, rookMonitorAnnotation } from './rook-address.ts'

test('a node shows its public addresses as such, whichever device they are on', () => {
  const { addresses } = readMachine({
    dataDirectory: tmpdir(),
    nodeName: 'a',
    nodeAddress: '10.44.0.1',
    runtimeVersion: 'containerd://1.7.24',
    externalAddresses: () => ['192.168.1.2', 'fd00::2', '51.10.0.1', '2001:db8::1', '10.0.0.2'],
  })
  const of = (kind: string) => addresses.filter(({ type }) => type === kind).map(({ address }) => address)
  const own = ['192.168.1.2', 'fd00::2', '10.0.0.2']
  expect(of('InternalIP')).toEqual(['10.44.0.1', ...own])
  expect(of('ExternalIP')).toEqual(['51.10.0.1', '2001:db8::1'])
})

test.each(['192.168.1.20', '51.10.0.1'])('the LAN address %s comes first, and other nodes route as before', (lan) => {
  const nodeWith = (address?: string) => {
    const { addresses } = readMachine({
      dataDirectory: '/',
      nodeName: 'a',
      nodeAddress: '10.44.0.1',
      lanAddress: () => address,
      externalAddresses: () => ['192.168.1.20', '51.10.0.1'],
      runtimeVersion: '',
    })
    return { metadata: { name: 'a' }, spec: { podCIDR: '10.42.1.0/24' }, status: { addresses } }
  }
  expect(nodeWith(lan).status.addresses[0]).toEqual({ type: 'ExternalIP', address: lan })
  expect(peerOf(nodeWith(lan))).toEqual(peerOf(nodeWith()))
})

test.each([
  [[], [], ['192.168.1.20']],
  [['2001:db8::1'], [], ['192.168.1.20', '2001:db8::1']],
  [['51.10.0.1'], [], ['51.10.0.1']],
  [[], ['51.10.0.9'], ['51.10.0.9']],
])('the fallback ExternalIP yields to one of its family: own %j, by flag %j', (own, externalIps, expected) => {
  const options = {
    dataDirectory: '/',
    nodeName: 'a',
    nodeAddress: '10.44.0.1',
    fallbackExternalIp: () => '192.168.1.20',
    externalIps,
    externalAddresses: () => ['192.168.1.20', ...own],
    runtimeVersion: '',
  }
  const external = readMachine(options).addresses.filter(({ type }) => type === 'ExternalIP')
  expect(external.map(({ address }) => address)).toEqual(expected)
  expect(hostIps(options)).toEqual(['10.44.0.1'])
})

test.each([
  ['is added', undefined, undefined, '192.168.1.20', '192.168.1.20'],
  ['follows the address', '192.168.1.9', '192.168.1.9', '192.168.1.20', '192.168.1.20'],
  ['goes with the address', '192.168.1.9', '192.168.1.9', undefined, null],
  ['is not written again', '192.168.1.9', '192.168.1.9', '192.168.1.9', undefined],
  ['of an administrator stays', '10.0.0.9', '192.168.1.9', '192.168.1.20', undefined],
])("Rook's annotation %s", (_, annotated, before, after, expected) => {
  const listed = (lan?: string) => [
    ...(lan ? [{ type: 'ExternalIP', address: lan }] : []),
    { type: 'InternalIP', address: '10.44.0.1' },
  ]
  const annotations: Record<string, string> = annotated ? { [rookMonitorAnnotation]: annotated } : {}
  const patch = rookAnnotationPatch({ metadata: { annotations }, status: { addresses: listed(before) } }, listed(after))
  expect(patch?.[rookMonitorAnnotation]).toBe(expected)
})
