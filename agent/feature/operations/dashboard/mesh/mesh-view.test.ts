import { expect, test } from 'bun:test'
import { componentFailed } from '../../../../framework/warnings.ts'
import { meshView, type ReceivedReport } from './mesh-view.ts'
import type { NodeReport } from './report.ts'

function heard(name: string, address: string, ...links: NodeReport['links']): ReceivedReport {
  const quorum = { leader: 'c', voters: ['a', 'b', 'c'] }
  return { name, report: { version: '1', warnings: [], quorum, addresses: [address], links } }
}

const udp = (node: string) => ({ node, way: 'udp' as const, host: `public ${node}` })
const a = heard('a', 'public a', udp('b'), udp('c'), { node: 'starting', way: 'websocket' })
const b = heard('b', 'private', udp('a'), udp('c'), { node: 'starting', way: 'relayed' })
const c = heard('c', 'private', udp('a'), udp('b'))
const waysOf = (...others: ReceivedReport[]) =>
  meshView(a, others).links.map(({ from, to, way }) => `${from} ${to} ${way}`)

test('a link is punched when both ends are behind NAT', () => {
  expect(waysOf(b, c)).toEqual(['a b direct', 'a c direct', 'b c punched'])
})

test('a node that has not reported is shown by the reports of the others', () => {
  expect(waysOf(b, { name: 'starting' })).toEqual(['a b direct', 'a starting websocket', 'b starting relayed'])
})

test('what a silent node said last does not count', () => {
  const silent = { ...c, isSilent: true }
  expect(waysOf(b, silent)).toEqual(['a b direct', 'a c down', 'b c down'])
  expect(meshView(a, [silent]).nodes[1]).toMatchObject({ answers: false, role: 'voter' })
  expect(meshView(a, [silent]).warnings.map(({ text }) => text)).toEqual(['c is unreachable'])
})

test('a warning about the cluster is listed once, one about a node for each node, and acknowledged ones stay', () => {
  const ofNode = { ...componentFailed('api', 'no port'), acknowledged: false }
  const ofCluster = { ...ofNode, code: 'no-leader', subject: '', scope: 'cluster' as const, acknowledged: true }
  const [first, second] = [a, b].map(({ name, report }) => ({
    name,
    report: { ...report!, warnings: [ofNode, { ...ofCluster, text: `as ${name} says it` }], expectedSilent: ['c'] },
  }))
  expect(meshView(first!, [second!, { ...c, isSilent: true }]).warnings).toMatchObject([
    { code: 'component-failed', nodes: ['a'], severity: 'critical', acknowledged: false, remedy: ofNode.remedy },
    { code: 'no-leader', nodes: ['a', 'b'], acknowledged: true },
    { code: 'component-failed', nodes: ['b'] },
    { code: 'node-silent', subject: 'c', nodes: [], acknowledged: true },
  ])
})

test('idle links are counted instead of listed, and a node behind one answers', () => {
  const idle = (node: ReceivedReport, ...names: string[]) => ({ ...node, report: { ...node.report!, idle: names } })
  const view = meshView(idle(heard('a', 'public a', udp('b')), 'c'), [
    idle(heard('b', 'private', udp('a')), 'c'),
    idle(heard('c', 'private'), 'a', 'b'),
  ])
  expect(view).toMatchObject({ links: [{ from: 'a', to: 'b' }], idleLinks: 2 })
  expect(view.nodes.every(({ answers }) => answers)).toBe(true)
})
