import { expect, test } from 'bun:test'
import { discoverSites, type SiteMember, settleMs } from './discovery.ts'

/**
 * Each step lists the networks as `ROUTER:NODE,NODE`, where the router `?` is unknown and `NODE=NAME` has --site. A node
 * that a step leaves out is silent.
 */
function after(steps: readonly string[], bound: string[] = []): SiteMember[] {
  const members = new Map<string, SiteMember>()
  for (const step of steps) {
    for (const member of members.values()) member.isGone = true
    for (const [router, list] of step.split(' ').map((network) => network.split(':'))) {
      const nodes = list!.split(',').map((node) => node.split('=') as [string, string?])
      for (const [name, flag] of nodes) {
        const neighbours = nodes.map(([other]) => other).filter((other) => other !== name)
        const known = router === '?' ? undefined : router
        members.set(name, { ...members.get(name), name, flag, neighbours, router: known, isGone: false })
      }
    }
    settle([...members.values()], bound)
  }
  return [...members.values()]
}

function settle(members: SiteMember[], bound: string[] = []): void {
  for (let round = 0; round < 5; round++) {
    const before = JSON.stringify(members)
    const proposals = discoverSites(members)
    for (const member of members) {
      member.assigned = proposals.get(member.name)!.assignment
      member.label = member.assigned.site
      member.isBound = bound.includes(member.label)
    }
    if (JSON.stringify(members) === before) return
  }
  throw new Error('the sites keep changing')
}

const labels = (members: SiteMember[]) => members.map(({ label }) => label!.replace('site-', '')).join(' ')

test.each([
  ['neighbours share a site', ['1:a,b 2:c,d 3:e'], 'a a c c e'],
  ['equal routers do not join two networks', ['1:a,b 1:c,d'], 'a a c c'],
  ['a node that was labelled too early joins its neighbour', ['1:a', '1:a 1:b', '1:a,b'], 'a a'],
  ['a death changes nothing', ['1:a,b', '1:b'], 'a a'],
  ['losing sight of each other changes nothing', ['1:a,b', '1:a 1:b'], 'a a'],
  ['a new router changes nothing', ['1:a,b 2:c', '3:a,b 4:c'], 'a a c'],
  ['a new router while a node is down', ['1:a,b', '3:b', '3:a,b'], 'a a'],
  ['a moved server follows', ['1:a,b 2:c', '1:b 2:a,c'], 'c a c'],
  ['also if it was alone and is older', ['1:a 2:b', '2:a,b'], 'b b'],
  ['also without known routers', ['?:a,b ?:c', '?:b ?:a,c'], 'c a c'],
  ['servers that are shipped form a new site', ['1:a,b,c', '1:a 2:b,c'], 'a b b'],
  ['also if the old site was silent meanwhile', ['1:a,b', '2:b', '1:a 2:b'], 'a b'],
  ['the name stays with the place', ['1:a,b', '2:a 1:b'], 'a-2 a'],
  ['neighbours adopt --site', ['1:a,b', '1:a,b=x'], 'x x'],
  ['and follow when it changes', ['1:a,b=x', '1:a,b=y'], 'y y'],
  ['and keep it when it is removed', ['1:a,b=x', '1:a,b'], 'x x'],
  ['and keep it while its node is silent', ['1:a,b=x', '1:a,c=y'], 'x x y'],
  ['--site splits a network and joins two', ['1:a=x,b=y 2:c=x'], 'x y x'],
  ['a named server does not rename the site it is moved to', ['1:a=x 2:b', '2:a=x,b'], 'x b'],
  ['a name leaves with the servers that were prepared for it', ['1:a', '1:a,b=x,c', '1:a 2:b=x,c'], 'a x x'],
])('%s', (_, steps, expected) => expect(labels(after(steps))).toBe(expected))

test('a label set by hand wins, but not over --site', () => {
  const members = after(['1:a,b 2:c=x'])
  members[1]!.label = 'mine'
  members[2]!.label = 'other'
  settle(members)
  expect(labels(members)).toBe('mine mine x')
})

test('a moved server that still lists its old neighbours does not merge two sites in that time', () => {
  const members = after(['1:a,b 2:c'])
  members[1]!.neighbours = ['a', 'c']
  members[2]!.neighbours = ['b']
  expect(discoverSites(members).get('c')!.settleMs).toBe(settleMs.partial)
})

test('any node name gives a valid site name', () => {
  expect(labels(after([`1:a.example 2:${'b'.repeat(50)}.example`]))).toBe(`a-example ${'b'.repeat(50)}`)
})

test('neighbours follow at once when a node restarts with --site and has not heard them yet', () => {
  const members = after(['1:a,b'])
  Object.assign(members[0]!, { flag: 'x', neighbours: [] })
  expect(discoverSites(members).get('b')).toMatchObject({ assignment: { site: 'x' }, settleMs: 0 })
})

test.each([
  ['meets a larger site', ['1:a,b 1:c', '1:a,b,c'], 'c c c'],
  ['is carried to the office', ['1:a,b 2:c,d', '1:a,b,c,d'], 'a a c c'],
  ['gets a server with another --site', ['2:c,d', '2:c,d,e=x'], 'c c x'],
  ['gives one server to the office', ['1:a,b 2:c,d', '1:a,b,d 2:c'], 'a a c a'],
])('a site with bound namespaces remains when it %s', (_, steps, expected) => {
  expect(labels(after(steps, ['site-c']))).toBe(expected)
})

test.each<[string, string[]]>([
  ['the router changes before the death of its partner is noticed', []],
  ['it is carried to another site', ['a', 'b']],
])('a server with protected data stays in its site when %s', (_, neighbours) => {
  const members = after(['1:a,b 2:c,d'], ['site-c'])
  const [a, b, c, d] = members as [SiteMember, SiteMember, SiteMember, SiteMember]
  Object.assign(d, { router: neighbours.length > 0 ? '1' : '3', neighbours })
  if (neighbours.length > 0) for (const other of [a, b]) other.neighbours = [...other.neighbours, 'd']
  const withoutData = discoverSites(members).get('d')!
  expect([withoutData.assignment.site === 'site-c', withoutData.settleMs]).toEqual([false, settleMs.partial])
  d.holdsData = true
  settle(members, ['site-c'])
  expect([labels(members), discoverSites(members).get('d')!.isHeldBack]).toEqual(['a a c c', true])
  c.isGone = true
  expect(discoverSites(members).get('d')).toMatchObject({ assignment: { site: 'site-c' }, isHeldBack: false })
  d.label = 'chosen'
  expect(discoverSites(members).get('d')!.assignment.site).toBe('chosen')
})
