import { expect, test } from 'bun:test'
import { heardNodes } from './heard-nodes.ts'

test('the time of a full peer is looked up alone, and the edge nodes are listed once', () => {
  let listings = 0
  const roles: Record<string, string> = { office: 'peer', till: 'edge' }
  const heard = heardNodes({
    roster: {
      nodeNamed: (name) => (name in roles ? { key: `${name} key`, role: roles[name]! } : undefined),
    },
    consensus: { aliveMs: (key) => (key === 'office key' ? 1 : undefined) },
    edgesAlive() {
      listings++
      return new Map([['till key', 2]])
    },
  })
  expect([heard.get('office'), heard.get('unknown'), listings]).toEqual([1, undefined, 0])
  expect([heard.get('till'), heard.get('till'), listings]).toEqual([2, 2, 1])
})
