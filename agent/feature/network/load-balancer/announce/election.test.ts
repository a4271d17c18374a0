import { expect, test } from 'bun:test'
import { type Candidacy, Election } from './election.ts'

const address = '192.168.1.240'

/** Nodes on a wire, in made-up time, and a neighbour who believes whoever told it last. */
function wire(count: number, wishesOf: (index: number) => Candidacy[] = () => [{ address, weight: 0 }]) {
  const nodes = Array.from({ length: count }, (_, index) => {
    const self = { node: `node-${index}`, hardware: `${index}` }
    const election = new Election(self)
    election.wish(wishesOf(index))
    return { self, election, isPlugged: true }
  })
  const believed = new Map<string, (typeof nodes)[number]>()
  let nowMs = 0
  /** Gives how many spoke. */
  const pass = (ms: number) => {
    const speakers = new Set()
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 63)
      for (const node of nodes) {
        const { bids, tell } = node.election.step(nowMs)
        if (!node.isPlugged) continue
        if (bids.length > 0) speakers.add(node)
        for (const other of nodes) if (other.isPlugged) other.election.hear(node.self, bids, nowMs)
        for (const told of tell) believed.set(told, node)
      }
    return speakers.size
  }
  const holder = (of = address) => {
    const holders = nodes.filter(({ election, isPlugged }) => isPlugged && election.holds(of))
    expect(holders.map(({ self }) => self)).toEqual([believed.get(of)!.self])
    return holders[0]!
  }
  pass(1000)
  return { nodes, pass, holder }
}

test('one of many answers and two speak; the next takes over, down to the last', () => {
  const { pass, holder } = wire(12)
  expect(pass(1000)).toBe(2)
  for (let left = 12; left > 1; left--) {
    holder().isPlugged = false
    pass(700)
  }
  holder()
})

test('weights decide; when the best two die at once the third has it within a second', () => {
  const { nodes, pass, holder } = wire(5, (weight) => [{ address, weight }])
  expect(holder()).toBe(nodes[4]!)
  for (const node of nodes.slice(3)) node.isPlugged = false
  pass(950)
  expect(holder()).toBe(nodes[2]!)
})

test.each([0, 1, 2])('node %d was cut off, and thought itself alone: the neighbours are set right', (index) => {
  const { nodes, pass, holder } = wire(3)
  const first = holder()
  for (const awayMs of [20_000, 20_063, 1500]) {
    nodes[index]!.isPlugged = false
    pass(awayMs)
    nodes[index]!.isPlugged = true
    pass(400)
    expect(holder()).toBe(first)
  }
})

test.each([true, false])('who leaves is replaced at once; stays with the other: %p', (stays) => {
  const wishes = [{ address, weight: 0, stays }]
  const { pass, holder } = wire(3, () => wishes)
  const first = holder()
  first.election.wish([])
  pass(100)
  const second = holder()
  first.election.wish(wishes)
  pass(1000)
  expect(holder()).toBe(stays ? second : first)
})

test('addresses are spread over the nodes', () => {
  const wishes = Array.from({ length: 60 }, (_, last) => ({ address: `192.168.1.${100 + last}`, weight: 0 }))
  const { nodes, holder } = wire(3, () => wishes)
  for (const node of nodes) expect(wishes.filter((wish) => holder(wish.address) === node).length).toBeGreaterThan(12)
})
