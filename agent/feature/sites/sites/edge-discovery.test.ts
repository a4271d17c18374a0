import { expect, test } from 'bun:test'
import { bindingLabels, siteLabel } from '../../../../api/object/site.ts'
import { namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import { admit, removeMember } from '../../../../mesh/identity/admission.ts'
import { createToken } from '../../../../mesh/identity/token-service.ts'
import { readNameUse } from '../../../cluster/assignment/name-use.ts'
import { addNodes, fakeNode } from '../../../control/test/fake-worker.ts'
import type { SiteMember } from './discovery.ts'
import { discoverSitesWithEdges, type EdgeMember } from './edge-discovery.ts'
import { siteLab } from './test/site-lab.ts'

const peer: SiteMember = { name: 'a', neighbours: ['e'], isGone: false, label: 'site-a', assigned: { site: 'site-a' } }

function sitesWith(edge: Partial<EdgeMember>): Record<string, string> {
  const proposals = discoverSitesWithEdges([peer], [{ name: 'e', neighbours: ['a'], isGone: false, ...edge }])
  return Object.fromEntries([...proposals].map(([name, { assignment }]) => [name, assignment.site]))
}

test("a new edge node gets its neighbour's site or the one that it names, and renames no peer's site", () => {
  expect(sitesWith({})).toEqual({ a: 'site-a', e: 'site-a' })
  expect(sitesWith({ flag: 'shop' })).toEqual({ a: 'site-a', e: 'shop' })
})

test('only an administrator moves an edge node to another site', () => {
  expect(sitesWith({ flag: 'bank', label: 'shop', assigned: { site: 'shop' } })).toEqual({ a: 'site-a' })
  expect(sitesWith({ label: 'bank', assigned: { site: 'shop' } })).toEqual({ a: 'site-a', e: 'bank' })
})

test("the token's site overrules the node's flag and its neighbours", () => {
  expect(sitesWith({ site: 'shop', flag: 'site-a' }).e).toBe('shop')
})

test('a deleted Node gives an edge node no second choice of its site', async () => {
  await using lab = await siteLab()
  const { client, membership } = lab
  await lab.untilSites('site-a*:a,b site-c:c,d')
  const announce = (name: string, neighbours: string[], site?: string) =>
    membership.announce(name, { udp: [], webSocket: [] }, { rendezvous: [], listens: false, neighbours, site })
  const siteOf = async (name: string) => {
    await lab.until(async () => (await lab.labelsOf(name))[siteLabel])
    return (await lab.labelsOf(name))[siteLabel]
  }
  const limits = { ttlMs: 60_000, uses: 2, isEdge: true }
  const { record } = await createToken(membership, '01'.repeat(32), { members: [], rendezvous: [] }, limits, 0)
  for (const [name, site] of Object.entries({ e: 'kiosk', f: 'site-c' })) {
    const applicant = { key: name, name, role: 'edge', token: record.key, replace: false } as const
    await membership.change('joins', () => admit(membership, applicant, { nowMs: 9, isAlive: () => false }))
    await announce(name, [], site)
    await addNodes(client, [fakeNode(name)])
  }
  await lab.until(() => membership.edge('e')!.site)
  await client.resource(nodes).delete('e')
  await announce('e', ['c'], 'site-c')
  await addNodes(client, [fakeNode('e')])
  expect(await siteOf('e')).toBe('kiosk')
  expect(await siteOf('f')).toBe('site-c')

  await membership.change('removed', () => removeMember(membership, 'f'))
  expect(await Promise.all(['e', 'f', 'g'].map((name) => readNameUse(lab.store, membership, name)))).toEqual([
    { site: 'kiosk', isRestricted: false },
    { site: 'site-c', isRestricted: false },
    undefined,
  ])
}, 30_000)

test('an edge node whose token has no site enters a bound site only when an administrator labels it', async () => {
  await using lab = await siteLab()
  const { client, membership, controller } = lab
  await lab.untilSites('site-a*:a,b site-c:c,d')
  await client.resource(namespaces).create({ metadata: { name: 'shop', labels: bindingLabels('site-c') } })
  const limits = { ttlMs: 60_000, uses: 2, isEdge: true }
  const { record } = await createToken(membership, '01'.repeat(32), { members: [], rendezvous: [] }, limits, 0)
  for (const [name, claim] of Object.entries({ e: { site: 'site-c', neighbours: [] }, f: { neighbours: ['c'] } })) {
    const applicant = { key: name, name, role: 'edge', token: record.key, replace: false } as const
    await membership.change('joins', () => admit(membership, applicant, { nowMs: 9, isAlive: () => false }))
    await membership.announce(name, { udp: [], webSocket: [] }, { rendezvous: [], listens: false, ...claim })
    await addNodes(client, [fakeNode(name)])
  }
  await lab.until(() => controller.bindingWarnings.length === 2 || membership.edge('e')!.site)
  expect([membership.edge('e')!.site, (await lab.labelsOf('e'))[siteLabel]]).toEqual([undefined, undefined])
  await client.resource(nodes).patch('e', { metadata: { labels: { [siteLabel]: 'site-c' } } }, { type: 'merge' })
  await lab.until(() => membership.edge('e')!.site === 'site-c' && controller.bindingWarnings.length === 1)
  expect(JSON.stringify(controller.bindingWarnings)).toContain('kubectl label node f skein.local/site=site-c')
  const nameUse = await readNameUse(lab.store, membership, 'e')
  const successor = { key: 'other', name: 'e', role: 'edge', replace: true, nameUse } as const
  const { record: unused } = await createToken(membership, '01'.repeat(32), { members: [], rendezvous: [] }, limits, 0)
  expect(admit(membership, { ...successor, token: unused.key }, { nowMs: 9, isAlive: () => false }).value).toEqual({
    refused: expect.stringContaining('skein token add --edge --site site-c'),
  })
}, 30_000)
