import { expect, test } from 'bun:test'
import { siteLabel, verdictAnnotation } from '../../../api/object/site.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { formatCidr } from '../address/address.ts'
import { givenUpPodsAnnotation } from '../address/given-up-pods.ts'
import { givenUpTargets, hasReturned, targetKey, vacatedRanges } from './reset-plan.ts'

const nowMs = 1_000_000
const noon = new Date(nowMs - 10_000).toISOString()

interface State {
  number?: number
  site?: string
  ready?: string
  since?: string
  bootID?: string
  isDead?: boolean
  list?: object
}

function nodeOf({ number = 2, site = 'shop', ready = 'Unknown', since = noon, bootID, isDead, list }: State): Node {
  const annotations = {
    ...(isDead && { [verdictAnnotation]: 'dead' }),
    ...(list && { [givenUpPodsAnnotation]: JSON.stringify({ addresses: ['10.42.2.5'], hostPorts: [], ...list }) }),
  }
  const addresses = [`10.44.0.${number}`, `192.168.1.${number}`].map((address) => ({ type: 'InternalIP', address }))
  return {
    metadata: { name: `n${number}`, labels: { [siteLabel]: site }, annotations },
    spec: { podCIDR: `10.42.${number}.0/24` },
    status: {
      addresses: [...addresses, { type: 'ExternalIP', address: '51.10.0.1' }],
      conditions: [{ type: 'Ready', status: ready, lastTransitionTime: since }],
      nodeInfo: { bootID } as NonNullable<Node['status']>['nodeInfo'],
    },
  }
}

const list = { unreachableSince: noon }
const host = ['10.42.2.1/32', '10.44.0.2/32']
const pod = ['10.42.2.5/32']

test.each<[string, State, boolean, string[]]>([
  ['a listed pod', { list }, false, pod],
  ['a stale list, of a node that answers', { list, isDead: true }, true, []],
  ['a list that is left on a ready node', { list, ready: 'True' }, false, []],
  ['a list of an earlier outage', { list, since: 'evening' }, false, []],
  ['a new fence of a node that answers', { list: { fencedAtMs: nowMs - 1000 }, ready: 'True' }, true, pod],
  ['an old fence', { list: { fencedAtMs: nowMs - 61_000 }, ready: 'True' }, false, []],
  ["this node's own list", { list: { ...list, addresses: ['10.42.1.5'] }, number: 1, isDead: true }, false, []],
  ["addresses that are not the node's", { list: { ...list, addresses: ['10.42.3.5', 'x'] } }, false, []],
  ['a malformed list', { list: { ...list, addresses: 5 } }, false, []],
  ['a host port', { list: { ...list, addresses: [], hostPorts: [80] } }, false, ['10.44.0.2/32 80']],
  ['an unreachable node', {}, false, []],
  ['a dead host in this site', { isDead: true }, false, [...host, '192.168.1.2/32']],
  ['a host that died long ago', { isDead: true, since: new Date(0).toISOString() }, false, host],
  ['a dead host in another site', { isDead: true, site: 'depot' }, false, host],
])('the targets for %s', (_, state, isAnswering, expected) => {
  const targets = givenUpTargets(nodeOf(state), { own: nodeOf({ number: 1 }), isAnswering, nowMs })
  expect(targets.map((target) => targetKey(target).trim())).toEqual(expected)
})

test("a removed member's ranges are vacated, unless another member has them or this node is removed too", () => {
  const members = (numbers: Record<string, number>) =>
    new Map(Object.entries(numbers).map(([name, n]) => [name, { node: `10.44.0.${n}`, podCidr: `10.42.${n}.0/24` }]))
  const vacated = (now: Record<string, number>) => vacatedRanges(members({ a: 1, b: 2 }), members(now), 'a')
  expect(vacated({ a: 1 }).map(formatCidr)).toEqual(['10.44.0.2/32', '10.42.2.0/24'])
  expect(vacated({ a: 1, b: 3 })).toEqual(vacated({ a: 1 }))
  expect(vacated({ a: 1, c: 2 })).toEqual([])
  expect(vacated({})).toEqual([])
})

const ready = { ready: 'True' }

test.each<[string, State, State, boolean]>([
  ['reports its status as usual', ready, ready, false],
  ['becomes unreachable', ready, { since: 'evening' }, false],
  ['is ready again', {}, ready, true],
  ['was unreachable while this node did not watch', ready, { ...ready, since: 'evening' }, true],
  ['has rebooted', ready, { ...ready, bootID: 'new' }, true],
  ['is no longer fenced', { ...ready, list }, ready, true],
])('whether a node has returned if it %s', (_, previous, node, expected) => {
  expect(hasReturned(nodeOf(previous), nodeOf(node))).toBe(expected)
})
