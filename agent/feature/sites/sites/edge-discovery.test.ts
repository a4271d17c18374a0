import { expect, test } from 'bun:test'
import { discoverSitesWithEdges, type SiteMember } from './discovery.ts'

const peer: SiteMember = { name: 'a', neighbours: ['e'], isGone: false, label: 'site-a', assigned: { site: 'site-a' } }

function sitesWith(edge: Partial<SiteMember>): Record<string, string> {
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
