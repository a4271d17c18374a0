import { expect, test } from 'bun:test'
import { ingressNamespacesAnnotation } from '../../api/object/edge-node.ts'
import { NodeFeed } from '../../api/remote/node-feed.ts'
import { edge, outcome } from '../../api/remote/test/node-fixtures.ts'
import { configmaps, namespaces, nodes } from '../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../mesh/clock/clock.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import { nodeState } from '../../test/kubectl/settings-checks.ts'
import { startTestServer } from '../../test/kubectl/test-server.ts'
import { encryptionKeys } from '../cluster/encryption/records.ts'
import { sensitivePrefixes } from '../cluster/encryption/secret-cipher.ts'
import { keyOf } from '../control/object/meta.ts'
import { keyWriter } from '../framework/state/store-keys.ts'

const { objects, edgeConfigMaps } = await nodeState()

// Whoever steals an edge node reads these. Add none that can hold a credential.
const forAll = [
  'kube-system/kube-dns',
  'kube-system/skein-api-address',
  'kube-system/skein-bandwidth',
  'kube-system/skein-node-settings',
  'kube-system/skein-pool-addresses',
  'kube-system/skein-port-mapping',
  'kube-system/skein-reboot',
  'kube-system/skein-safeguards',
  'kube-system/skein-upgrade',
]
const forIngress = [
  'ingress-nginx/ingress-nginx-controller',
  'kube-system/skein-acme-challenges',
  'kube-system/skein-ingress',
]

test('of all declared objects, an edge node reads exactly the listed ConfigMaps', async () => {
  const t = await startTestServer({ edgeConfigMaps })
  await using _ = { [Symbol.asyncDispose]: () => t.stop() }
  for (const name of ['kube-system', 'ingress-nginx'])
    if (!t.api.registry.view().get(namespaces, '', name))
      await t.client.resource(namespaces).create({ metadata: { name } })
  for (const { namespace, name } of objects.filter((one) => one.edge || one.isManaged))
    await t.client.resource(configmaps, namespace).create({ metadata: { name: name.toLowerCase() } })
  const readable = async () => {
    const allowed: string[] = []
    for (const { kind, namespace, name } of objects) {
      const result = await outcome(t, edge, 'GET', `/api/v1/namespaces/${namespace}/${kind.toLowerCase()}s/${name}`)
      if (!result.startsWith('403')) allowed.push(`${namespace}/${name}`)
    }
    const sent = new NodeFeed(t.api.registry, 'shop', [])
      .take()
      .entries.filter(({ resource }) => resource === 'configmaps')
    expect(sent.map(({ object }) => keyOf(object)).sort()).toEqual(allowed.sort())
    return allowed
  }
  expect(await readable()).toEqual(forAll)
  await t.client
    .resource(nodes)
    .create({ metadata: { name: 'shop', annotations: { [ingressNamespacesAnnotation]: 'web' } } })
  expect(await readable()).toEqual([...forAll, ...forIngress].sort())
}, 30_000)

test('a feature writes only the store keys that it declares', async () => {
  const write = keyWriter(encryptionKeys, new MemoryStore({ clock }), 'a')
  const value = Buffer.from('{}')
  await write(['encryption/', ...sensitivePrefixes].map((prefix) => ({ key: `${prefix}x`, value })))
  await expect(write([{ key: 'users/x', value }])).rejects.toThrow('outside the declared prefix')
})
