import { expect, test } from 'bun:test'
import { meshView, type ReceivedReport } from './mesh-view.ts'
import type { NodeReport } from './report.ts'

function heard(name: string, address: string, ...links: NodeReport['links']): ReceivedReport {
  const quorum = { leader: 'c', voters: ['a', 'b', 'c'] }
  return { name, report: { version: '1', remarks: [`of ${name}`], quorum, addresses: [address], links } }
}

const udp = (node: string) => ({ node, way: 'udp' as const, host: `public ${node}` })
const a = heard('a', 'public a', udp('b'), udp('c'), { node: 'older', way: 'websocket' })
const b = heard('b', 'private', udp('a'), udp('c'), { node: 'older', way: 'relayed' })
const c = heard('c', 'private', udp('a'), udp('b'))
const waysOf = (...others: ReceivedReport[]) =>
  meshView(a, others).links.map(({ from, to, way }) => `${from} ${to} ${way}`)

test('a link is punched when both ends are behind NAT', () => {
  expect(waysOf(b, c)).toEqual(['a b direct', 'a c direct', 'b c punched'])
})

test('a node of an earlier release is shown by what the others tell', () => {
  expect(waysOf(b, { name: 'older' })).toEqual(['a b direct', 'a older websocket', 'b older relayed'])
})

test('what a silent node said last does not count', () => {
  const silent = { ...c, isSilent: true }
  expect(waysOf(b, silent)).toEqual(['a b direct', 'a c down', 'b c down'])
  expect(meshView(a, [silent]).nodes[1]).toMatchObject({ answers: false, role: 'voter', remarks: [] })
})
