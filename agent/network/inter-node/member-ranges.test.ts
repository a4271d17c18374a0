import { expect, test } from 'bun:test'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { withMemberRanges } from './member-ranges.ts'

const rangeOf = (number: number) => ({ node: `10.44.0.${number + 1}`, podCidr: `10.42.${number}.0/24` })

function nodeOf(name: string, number: number): Node {
  const { node, podCidr } = rangeOf(number)
  const addresses = [node, '192.168.1.7'].map((address) => ({ type: 'InternalIP', address }))
  return { metadata: { name }, spec: { podCIDR: podCidr, podCIDRs: [podCidr] }, status: { addresses } }
}

test('a member that joined again is routed by its new number, before its Node says so', () => {
  const members = new Map([
    ['n3', rangeOf(1)],
    ['n2', rangeOf(2)],
  ])
  expect(withMemberRanges([nodeOf('n2', 1), nodeOf('n3', 1)], members)).toEqual([nodeOf('n2', 2), nodeOf('n3', 1)])
})

test('the Node of a former member is left out once a member has its addresses, and kept until then', () => {
  const nodes = [nodeOf('gone', 1), nodeOf('n3', 1), nodeOf('away', 2)]
  expect(withMemberRanges(nodes, new Map([['n3', rangeOf(1)]]))).toEqual(nodes.slice(1))
})
