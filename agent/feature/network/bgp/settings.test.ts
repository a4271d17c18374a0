import { expect, test } from 'bun:test'
import type { ApiObject, KubernetesObject } from '../../../../api/object/object.ts'
import { collectState } from '../../../framework/state/declaration.ts'
import { importAnnotation, podClientsAnnotation } from './model/kinds.ts'
import { state } from './settings.ts'

const peer = { myASN: 64512, peerASN: 64513, peerAddress: '192.168.1.1' }

async function inspect(kind: string, spec: object, annotations = {}, deployments: KubernetesObject[] = []) {
  const object = {
    kind,
    metadata: { namespace: 'metallb-system', annotations },
    spec: kind === 'BGPPeer' ? { ...peer, ...spec } : spec,
  } as ApiObject
  return collectState(state()).checks[0]!.inspect(object, () => true, { get: () => undefined, list: () => deployments })
}

const refused: Record<string, [field: string, value: unknown][]> = {
  BGPPeer: [
    ['myASN', 0],
    ['peerASN', 2 ** 32],
    ['dynamicASN', 'external'],
    ['localASN', 1],
    ['peerAddress', '1.1.1.1; x'],
    ['peerAddress', 'fe80::1'],
    ['sourceAddress', 'fd00::1'],
    ['routerID', 'fd00::1'],
    ['holdTime', '2s'],
    ['connectTime', 'soon'],
    ['vrf', 'red'],
    ['interface', 'eth0'],
    ['laterField', true],
  ],
  BFDProfile: [
    ['echoMode', true],
    ['receiveInterval', 1],
    ['detectMultiplier', 1],
  ],
  BGPAdvertisement: [
    ['aggregationLength', 33],
    ['localPref', -1],
    ['communities', ['65536:1']],
    ['communities', ['1:2));']],
    ['communities', ['large:1:2']],
  ],
  Community: [['communities', [{ name: 'a', value: 'b' }]]],
}

test.each(Object.keys(refused))('a wrong or unsupported field of a %s is refused by name', async (kind) => {
  for (const [field, value] of refused[kind]!)
    expect(await inspect(kind, { [field]: value })).toMatchObject([
      { severity: 'error', field: expect.stringContaining(`spec.${field}`) },
    ])
})

test('the empty values that Go clients write are accepted', async () => {
  expect(
    await inspect('BGPPeer', {
      holdTime: '1m30s',
      keepaliveTime: '0s',
      passwordSecret: {},
      vrf: '',
      laterField: false,
    }),
  ).toEqual([])
})

test.each(['hunter"; }', 'hunter\n', 'hunter\\', 'hunter'.repeat(14)])(
  'the password %j is refused without being shown',
  async (password) => {
    const [finding] = await inspect('BGPPeer', { password })
    expect(finding?.field).toBe('spec.password')
    expect(finding?.message).not.toContain('hunter')
  },
)

test('only private networks can be imported', async () => {
  expect(await inspect('BGPPeer', {}, { [importAnnotation]: '10.0.0.0/8, fd00::/8' })).toEqual([])
  for (const network of ['0.0.0.0/0', '10.0.0.0/7', '203.0.113.0/24', 'all'])
    expect(await inspect('BGPPeer', {}, { [importAnnotation]: network })).toHaveLength(1)
  expect(await inspect('BGPAdvertisement', {}, { [podClientsAnnotation]: 'true' })).toHaveLength(1)
})

test('nothing is refused while MetalLB itself is installed, but a tenant cannot turn the checks off', async () => {
  const labels = { app: 'metallb', component: 'controller' }
  const withControllerIn = (namespace: string) =>
    inspect('BGPPeer', { vrf: 'red' }, {}, [{ metadata: { namespace, labels } }])
  expect(await withControllerIn('metallb-system')).toEqual([])
  expect(await withControllerIn('tenant')).toHaveLength(1)
})
