import { expect, test } from 'bun:test'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { nodeState } from '../../../../test/kubectl/settings-checks.ts'
import { collectSettings } from './collect.ts'

const declared = await nodeState()

function exported(objects: Record<string, { metadata: { name: string } & Record<string, unknown> }[]>) {
  const view = {
    list: ({ resource }: { resource: string }) => objects[resource] ?? [],
    get({ resource }: { resource: string }, _: string, name: string) {
      const object = objects[resource]?.find(({ metadata }) => metadata.name === name)
      return object && { object }
    },
  }
  const { items, omitted } = collectSettings(declared, view as unknown as ClusterView, false)
  return { names: items.map((one) => (one as { metadata: { name: string } }).metadata.name), items, omitted }
}

test('what is not in force in an upgraded cluster is not switched on in a new one', () => {
  const { names, items } = exported({
    bgppeers: [{ metadata: { name: 'left-over', namespace: 'metallb-system' } }],
    ipaddresspools: [{ metadata: { name: 'of-tenant', namespace: 'shop' } }],
    namespaces: [{ metadata: { name: 'unbound', labels: { 'skein.local/site': 'lyon' } } }],
  })
  expect(names).toEqual(['skein-failover', 'skein-port-mapping'])
  expect(items).toMatchObject(Array(2).fill({ data: { enabled: 'false' } }))
})

test("a stack's own namespaces are left out, and a Node's settings are named", () => {
  const labels = { 'skein.local/site-stack': 'till', 'skein.local/site': 'lyon', 'skein.local/bound-site': 'lyon' }
  const { names, omitted } = exported({
    namespaces: ['till-lyon', 'adopted'].map((name) => ({ metadata: { name, labels } })),
    nodes: [{ metadata: { name: 'a', labels: { 'skein.local/ingress': 'false', 'skein.local/helm': 'true' } } }],
  })
  expect(names.slice(0, -2)).toEqual(['adopted'])
  expect(omitted).toEqual(['skein.local/ingress="false" on the Node a'])
})

test('an object with a password is only named', () => {
  const peer = { metadata: { name: 'router', namespace: 'metallb-system' }, spec: { password: 'hush' } }
  const { names, omitted } = exported({ bgppeers: [peer], configmaps: [{ metadata: { name: 'skein-bgp-enabled' } }] })
  expect(names).not.toContain('router')
  expect(omitted).toEqual(['the BGPPeer metallb-system/router, which has a password'])
})
