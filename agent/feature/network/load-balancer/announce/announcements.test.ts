import { expect, test } from 'bun:test'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { announcementsOf, type Evidence } from './announcements.ts'

const address = '192.168.1.240'
const [lan, elsewhere] = ['192.168.1.0/24', '192.168.50.0/24']
const plan = {
  addresses: [{ address, pool: 'shop', services: ['shop/web'], group: 0 }],
  groups: [['a', 'b'].map((node) => ({ node, weight: 0 }))],
}

const other = (networks?: string, annotations = {}, labels = {}): Pick<Evidence, 'nodes'> => ({
  nodes: [
    { metadata: { name: 'b', labels, annotations: { 'skein.local/networks': networks, ...annotations } } } as Node,
  ],
})
const away = { networks: [elsewhere], followed: new Set<string>() }
const dead = other(lan, { 'skein.local/verdict': 'dead' })

test.each<[string, Partial<Evidence>, string]>([
  ['another node is heard', { report: { holders: [[address, 'b']] } }, 'held'],
  ['nobody is heard', {}, 'unheld'],
  ['this node hears no station at all', { report: { holders: [[address, 'a']], isolated: [address] } }, 'unobserved'],
  ['its responder does not run', { report: undefined }, 'unobserved'],
  ['its responder does not run, and the other node is dead', { report: undefined, ...dead }, 'unheld'],
  ['an edge node may hold it unheard', other(lan, {}, { 'skein.local/edge': 'true' }), 'unobserved'],
  ['this node is on another network', away, 'unobserved'],
  ['only this node has lost the network', { networks: [elsewhere] }, 'unobserved'],
  ['both have lost the network', { networks: [elsewhere], ...other(elsewhere) }, 'no-network'],
  ['the other node has not reported its networks', { ...away, ...other() }, 'unobserved'],
  ['its report may be out of date', { ...away, ...other(elsewhere), avoided: new Set(['b']) }, 'unobserved'],
  ['the only node on the network is dead', { ...away, ...dead }, 'unheld'],
])('%s', (_, given, expected) => {
  const usual = { nodeName: 'a', avoided: new Set(), networks: [lan], followed: new Set([address]) }
  const evidence = { ...usual, report: { holders: [] }, ...other(lan), ...given }
  expect(announcementsOf(plan, [], evidence).map(({ state }): string => state)).toEqual([expected])
})
