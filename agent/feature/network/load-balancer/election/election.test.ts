import { expect, test } from 'bun:test'
import { addressOf, parseCidr } from '../../../../network/address/address.ts'
import { assignToDevices } from './devices.ts'
import { type Candidacy, Election, impairmentMs, probationMs } from './election.ts'

const address = '192.168.1.240'
const wish = (more: Partial<Candidacy> = {}): Candidacy[] => [{ address, weight: 0, canServe: true, ...more }]

/** Nodes on a wire, in made-up time, and a neighbour who believes whoever told it last. */
function wire(count: number, wishesOf: (index: number) => Candidacy[] = () => wish()) {
  const nodes = Array.from({ length: count }, (_, index) => {
    const self = { node: `node-${index}`, hardware: `${index}` }
    const election = new Election(self)
    election.wish(wishesOf(index), 0)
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
        // The router replies to a node that hears nobody else.
        if (node.election.contact.isInDoubt) node.election.contact.heard(nowMs)
        if (bids.length > 0) speakers.add(node)
        for (const other of nodes) if (other.isPlugged && bids.length > 0) other.election.hear(node.self, bids, nowMs)
        for (const told of tell) believed.set(told, node)
      }
    return speakers.size
  }
  const holder = (of = address) => {
    const holders = nodes.filter(({ election, isPlugged }) => isPlugged && election.holds(of))
    expect(holders.map(({ self }) => self)).toEqual([believed.get(of)!.self])
    return holders[0]!
  }
  pass(probationMs + 2000)
  const set = (node: (typeof nodes)[number], more: Partial<Candidacy>) => node.election.wish(wish(more), nowMs)
  const others = () => nodes.filter((node) => node !== holder())
  return { nodes, pass, holder, others, set }
}

test('one of many answers and two speak; the next takes over, down to the last', () => {
  const { pass, holder } = wire(50)
  expect(pass(1000)).toBe(2)
  for (let left = 50; left > 1; left--) {
    holder().isPlugged = false
    pass(700)
  }
  holder()
})

test('weights decide; when the best two die at once the third has it within a second', () => {
  const { nodes, pass, holder } = wire(5, (weight) => wish({ weight }))
  expect(holder()).toBe(nodes[4]!)
  for (const node of nodes.slice(3)) node.isPlugged = false
  pass(950)
  expect(holder()).toBe(nodes[2]!)
})

const lossesMs = [700, 1000, 1200, 1500, 2000, 5000, 20_000, 20_063]

test.each([2, 3, 5])('among %d nodes, a standby that was isolated never displaces the holder', (count) => {
  const { pass, holder, others } = wire(count)
  const first = holder()
  for (const node of others())
    for (const awayMs of lossesMs) {
      node.isPlugged = false
      pass(awayMs)
      node.isPlugged = true
      pass(400)
      expect(holder()).toBe(first)
      pass(1000)
    }
})

test.each([2, 3, 5])('among %d nodes, a holder that was isolated loses to the node that served meanwhile', (count) => {
  const { pass, holder } = wire(count)
  for (const awayMs of lossesMs.filter((ms) => ms >= 1500)) {
    const isolated = holder()
    isolated.isPlugged = false
    pass(awayMs)
    const successor = holder()
    isolated.isPlugged = true
    pass(400)
    expect(holder()).toBe(successor)
    pass(probationMs + 1000)
    expect(holder()).toBe(successor)
  }
})

test('nodes that have just returned do not both take the address of a dead holder', () => {
  const { pass, holder, others } = wire(3)
  const [first, returning] = [holder(), others()]
  for (const node of returning) node.election.restartProbation(Number.POSITIVE_INFINITY)
  pass(1000)
  first.isPlugged = false
  for (let step = 0; step < 20; step++) {
    pass(1)
    expect(returning.filter(({ election }) => election.holds(address)).length).toBeLessThan(2)
  }
  expect(holder()).not.toBe(first)
})

test('after a restart of the switch, the former holder has the address', () => {
  const { nodes, pass, holder } = wire(3)
  const first = holder()
  for (const node of nodes) node.isPlugged = false
  pass(60_000)
  for (const node of nodes) node.isPlugged = true
  pass(400)
  expect(holder()).toBe(first)
})

test('a preferred node takes the address back, but not at the moment of its return', () => {
  const { nodes, pass, holder } = wire(3, (index) => wish({ weight: index === 0 ? 50 : 0 }))
  expect(holder()).toBe(nodes[0]!)
  nodes[0]!.isPlugged = false
  pass(60_000)
  const successor = holder()
  nodes[0]!.isPlugged = true
  pass(probationMs - 1000)
  expect(holder()).toBe(successor)
  pass(2000)
  expect(holder()).toBe(nodes[0]!)
})

test('a node that cannot serve is replaced at once, and an unknown state changes nothing', () => {
  const { pass, holder, set } = wire(3)
  const first = holder()
  set(first, { canServe: undefined })
  pass(1000)
  expect(holder()).toBe(first)
  set(first, { canServe: false })
  pass(130)
  const second = holder()
  expect(second).not.toBe(first)
  set(first, { canServe: true })
  pass(60_000)
  expect(holder()).toBe(second)
})

test('a node that has never been observed to serve takes no address, even alone', () => {
  const election = new Election({ node: 'n', hardware: '1' })
  election.wish(wish({ canServe: undefined }), 0)
  for (let nowMs = 0; nowMs < 5000; nowMs += 125) expect(election.step(nowMs).bids).toEqual([])
})

test('an impairment moves the address only if it lasts and spares another node', () => {
  const { nodes, pass, holder, others, set } = wire(3)
  const first = holder()
  const inTurn = (order: typeof nodes, isImpaired: boolean) => {
    for (const node of order) {
      set(node, { isImpaired })
      pass(3000)
    }
    pass(60_000)
  }
  inTurn([first, ...others()], true)
  inTurn([...others(), first], false)
  expect(holder()).toBe(first)
  set(first, { isImpaired: true })
  pass(impairmentMs + 500)
  expect(holder()).not.toBe(first)
})

test.each([0, 1])('a node that is about to reboot yields, but not to another such node (%d)', (index) => {
  const { pass, holder, others, set } = wire(3)
  const [first, draining, last] = [holder(), others()[index]!, others()[1 - index]!]
  for (const node of [first, draining]) set(node, { isReluctant: true })
  pass(1000)
  expect(holder()).toBe(last)
  set(last, { isReluctant: true })
  pass(1000)
  expect(holder()).toBe(last)
})

test('addresses are spread over the nodes', () => {
  const wishes = Array.from({ length: 60 }, (_, last) => ({
    address: `192.168.1.${100 + last}`,
    weight: 0,
    canServe: true,
  }))
  const { nodes, holder } = wire(3, () => wishes)
  for (const node of nodes) expect(wishes.filter((wish) => holder(wish.address) === node).length).toBeGreaterThan(12)
})

test('an interface keeps its addresses without a carrier, and only follows them while it waits for DHCP', () => {
  const host = (hasCarrier: boolean, hasLease: boolean) => ({
    links: [{ index: 2, name: 'eth0', mtu: 1500, isUp: true, ethernet: { hardware: '02', hasCarrier } }],
    routes: hasLease ? [{ destination: parseCidr('192.168.1.0/24'), link: 2, protocol: 2 }] : [],
    addresses: hasLease ? [{ link: 2, address: addressOf('192.168.1.2'), prefixLength: 24 }] : [],
  })
  let wires = assignToDevices(wish(), host(true, false))
  expect(wires).toEqual([])
  const states = [host(true, true), host(false, false), host(true, false), host(true, true)].map((state) => {
    wires = assignToDevices(wish(), state, wires)
    return `${wires[0]!.wishes[0]!.canServe} ${wires[0]!.nextHops}`
  })
  expect(states).toEqual([true, true, false, true].map((canServe) => `${canServe} 192.168.1.2`))
})
