import { expect, setDefaultTimeout, test } from 'bun:test'
import { StandbyWait } from '../rollout/standby-wait.ts'
import type { NodeReport, Upgrade } from '../shared/kind.ts'
import { releaseIdOf } from './goal.ts'
import { type NodeFacts, sourcesFor } from './order.ts'
import { type PlanInput, planRollout } from './plan.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

const roles = { '!': 'leader', '+': 'voter' } as Record<string, NodeFacts['role']>

class Rollout implements PlanInput {
  upgrade: Upgrade = { metadata: {}, spec: { manifest: 'first', signature: '' } }
  nodes: NodeFacts[]
  nowMs = 0
  rebooting?: string
  closed = new Set<string>()
  isOpen = (site: string) => !this.closed.has(site)

  /** `a1!` leads and `b2+` votes. The letter is the site. */
  constructor(text: string) {
    const common = { target: 'x64', isOnline: true, phase: 'Staged' } as const
    this.nodes = text
      .split(' ')
      .map((name) => ({ ...common, name, site: name[0]!, role: roles[name.at(-1)!] ?? 'learner' }))
  }

  /** Returns the node that has the turn. */
  step(): NodeFacts | undefined {
    const nodes = Object.fromEntries(this.nodes.map(({ name, phase }) => [name, { phase } as NodeReport]))
    this.upgrade.status = { ...this.upgrade.status, nodes }
    const { progress, needsSnapshot } = planRollout(this)
    this.upgrade.status = {
      ...progress,
      release: releaseIdOf(this.upgrade.spec),
      ...(needsSnapshot && { snapshot: 'taken' }),
    }
    return needsSnapshot ? this.step() : this.nodes.find(({ name }) => name === progress.turn?.node)
  }

  run(): string {
    const order: string[] = []
    for (let node = this.step(); node?.phase === 'Staged'; node = this.step()) {
      order.push(node.name)
      node.phase = 'Done'
    }
    return [...order, this.upgrade.status?.phase].join(' ')
  }
}

test.each([
  ['a1! a2 a3+ b1+ b2 c1 c2', 'c1 c2 b2 b1+ a2 a3+ a1! Upgraded'],
  ['a1! a2', 'a2 a1! Upgraded'],
  ['a1!', 'a1! Upgraded'],
])('the order of %s', (nodes, order) => expect(new Rollout(nodes).run()).toBe(order))

test('nothing restarts before the named canary, during a reboot or during a pause', () => {
  const rollout = new Rollout('a1! b1 c1')
  rollout.upgrade.spec.canary = 'unknown'
  expect(rollout.run()).toBe('Progressing')
  rollout.upgrade.spec.canary = 'c1'
  rollout.closed.add('c')
  expect(rollout.run()).toBe('Progressing')
  rollout.upgrade.spec.ignoreWindows = true
  rollout.rebooting = 'b1'
  expect(rollout.run()).toBe('Progressing')
  rollout.rebooting = undefined
  rollout.upgrade.spec.state = 'Paused'
  expect(rollout.run()).toBe('Paused')
  rollout.upgrade.spec.state = 'Active'
  expect(rollout.run()).toBe('c1 b1 a1! Upgraded')
})

test('a node that does not return stops the rollout until it is resumed', () => {
  const rollout = new Rollout('a1! b1 c1')
  Object.assign(rollout.step()!, { phase: 'Trial', isOnline: false })
  expect(rollout.run()).toBe('Progressing')
  rollout.nowMs += 15 * 60_000
  expect(rollout.run()).toBe('Failed')
  rollout.upgrade.spec.attempt = 1
  expect(rollout.run()).toBe('c1 a1! Upgraded')
})

test('confirmation comes after a week, is final, and does not carry over to the next release', () => {
  const rollout = new Rollout('a1! b1')
  rollout.nodes[1]!.isOnline = false
  expect(rollout.run()).toBe('a1! Upgraded')
  expect(planRollout(rollout).requeueMs).toBe(7 * 86_400_000)
  rollout.nowMs += 7 * 86_400_000
  expect([rollout.run(), planRollout(rollout).requeueMs]).toEqual(['Confirmed', undefined])
  rollout.nodes[1]!.isOnline = true
  expect(rollout.run()).toBe('b1 Confirmed')
  rollout.upgrade.spec.state = 'RolledBack'
  expect(rollout.run()).toBe('Failed')
  rollout.upgrade.spec = { manifest: 'second', signature: '' }
  expect(rollout.run()).toBe('Upgraded')
})

test.each([
  ['Active', 'Failed', 'b1 a1! Failed'],
  ['Active', 'Staged', 'b1 a1! a2 Upgraded'],
  ['RolledBack', 'Staged', 'a2 b1 a1! RolledBack'],
  ['RolledBack', 'Blocked', 'b1 a1! Progressing'],
  ['RolledBack', 'Manual', 'b1 a1! RolledBack'],
] as const)('%s: an edge node that is %s does not hold up the full peers', (state, phase, order) => {
  const rollout = new Rollout('a1! a2 b1')
  rollout.upgrade.spec.state = state
  Object.assign(rollout.nodes[1]!, { isEdge: true, phase })
  expect(rollout.run()).toBe(order)
})

test.each([
  ['a1! a2 b1 c1', 'b1 a1! Progressing'],
  ['a1! a2 c1', 'Progressing'],
])('%s: a blocked node holds back the edge nodes, and the leader only until another node is done', (nodes, order) => {
  const rollout = new Rollout(nodes)
  rollout.nodes[1]!.phase = 'Blocked'
  rollout.nodes.at(-1)!.isEdge = true
  expect(rollout.run()).toBe(order)
  expect(rollout.upgrade.status?.message).toContain('a2 is blocked')
  rollout.nodes[1]!.phase = 'Staged'
  expect(rollout.run()).toMatch(/^a2 .*c1 Upgraded$/)
})

test('a new Upgrade waits for a node that may still be restarting for a deleted one', () => {
  const rollout = new Rollout('b1 c1 d1 a1!')
  const report = {} as NodeReport
  rollout.upgrade.status = { nodes: { b1: report, d1: report, 'a1!': report } }
  rollout.nodes[0]!.phase = 'Done'
  rollout.nodes[1]!.phase = undefined
  expect(planRollout(rollout).progress.message).toBe('waiting for a report from c1')
})

function simulate(seed: number): void {
  let draws = 0
  const below = (limit: number) => Bun.hash.xxHash32(`${seed} ${draws++}`) % limit
  const names = Array.from({ length: 3 + below(10) }, (_, index) => `${'abcd'[below(4)]}${index}${'!++'[index] ?? ''}`)
  const rollout = new Rollout(names.join(' '))
  const { nodes, closed } = rollout
  const [isBad, hasOutages] = [seed % 5 === 0, seed % 2 === 0]
  for (const node of nodes) Object.assign(node, { phase: 'Pending', target: below(3) ? 'x64' : 'arm64' })
  Object.assign(nodes[0]!, { phase: 'Staged', holds: ['x64', 'arm64'] })
  const uplinks: string[] = []
  for (let step = 0; step < 3000; step++, rollout.nowMs += 1000) {
    const node = nodes[below(nodes.length)]!
    if (hasOutages && node.role !== 'leader') node.isOnline = step > 150 || below(4) > 0
    if (step < 150 && below(3) === 0) closed.add(node.site)
    else closed.delete(node.site)
    const turn = rollout.step()
    const { phase, snapshot } = rollout.upgrade.status!
    if (step > 150 && phase !== 'Progressing' && nodes.every(({ isOnline }) => isOnline)) break
    if (turn?.phase === 'Staged' && below(2)) {
      const others = nodes.filter((other) => other !== turn)
      const online = others.filter(({ isOnline }) => isOnline)
      expect([snapshot, closed.has(turn.site), others.some(({ phase }) => phase === 'Trial')]).toEqual([
        'taken',
        false,
        false,
      ])
      if (turn.role !== 'learner') expect(online.filter(({ role }) => role !== 'learner')).toHaveLength(2)
      if (turn.role === 'leader') expect(online.filter(({ phase }) => phase !== 'Done')).toEqual([])
      turn.phase = 'Trial'
    }
    if (!node.isOnline) continue
    const sources = sourcesFor(node, nodes)
    if (node.phase === 'Trial') node.phase = isBad ? 'Failed' : 'Done'
    else if (node.phase === 'Downloading') Object.assign(node, { phase: 'Staged', holds: [node.target] })
    else if (node.phase === 'Pending' && 'peers' in sources) {
      node.phase = 'Downloading'
      if (sources.peers[0]![0] !== node.site) uplinks.push(node.site + node.target)
    }
  }
  expect(
    nodes.filter(({ phase }) => phase === (isBad ? 'Failed' : 'Done')),
    `seed ${seed}`,
  ).toHaveLength(isBad ? 1 : nodes.length)
  if (!hasOutages) expect(uplinks).toEqual([...new Set(uplinks)])
}

test('random clusters with outages and windows keep quorum, download once per site, and stop at the first failure', () => {
  for (let seed = 0; seed < 200; seed++) simulate(seed)
})

test('a node waits for a neighbour that restarts with the only copy in the site', () => {
  const { nodes } = new Rollout('a1! b1 b2 b3')
  const [far, restarting, self, other] = nodes as [NodeFacts, NodeFacts, NodeFacts, NodeFacts]
  far.holds = ['x64']
  Object.assign(restarting, { phase: 'Trial', holds: ['x64'] })
  // The restart has interrupted its copy.
  self.phase = 'Blocked'
  expect(sourcesFor(self, nodes)).toEqual({ waitsFor: restarting })
  restarting.isOnline = false
  expect(sourcesFor(self, nodes)).toEqual({ waitsFor: restarting })
  other.holds = ['x64']
  expect(sourcesFor(self, nodes)).toEqual({ peers: ['b3', 'a1!'] })
})

test('an edge node uses the URL only if no full peer will download its executable', () => {
  const { nodes } = new Rollout('a1! b1')
  const [peer, edge] = nodes as [NodeFacts, NodeFacts]
  edge.isEdge = true
  for (const phase of [undefined, 'Pending', 'Downloading', 'Blocked'] as const) {
    peer.phase = phase
    expect(sourcesFor(edge, nodes)).toEqual({ waitsFor: peer })
  }
  for (const change of [{ target: 'arm64' }, { isOnline: false }, { phase: 'Done' }, { phase: 'Manual' }] as const)
    expect(sourcesFor(edge, [{ ...peer, ...change }, edge])).toEqual({ peers: [] })
})

test('a standby that fails at each turn delays an upgrade by one hour in total', async () => {
  let [minute, waited] = [0, 0]
  const standbyObstacle = async () => (minute % 10 < 5 ? 'no room' : undefined)
  const wait = new StandbyWait({ standbyObstacle, nowMs: () => minute * 60_000 })
  for (; minute < 600; minute++) if (await wait.reason('goal', minute % 10 === 0)) waited++
  expect(waited).toBe(60)
})
