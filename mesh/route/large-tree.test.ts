import { expect, test } from 'bun:test'
import { until } from '../../test/lab/until.ts'
import type { LinkPlan } from '../link/links.ts'
import { MemoryLinkNetwork } from '../link/test/memory-links.ts'
import { LinkPlanner } from './link-planner.ts'
import { Router } from './router.ts'

const keys = Array.from({ length: 50 }, (_, at) => `n${at + 10}`)
const [voters, learners] = [keys.slice(0, 3), keys.slice(3)]
const members = keys.map((key) => ({
  key,
  isPublic: false,
  listens: false,
  hasRendezvous: true,
  neighbours: [],
  isGone: false,
}))

/** Fifty sites without a public member. The planners' clock moves only in `pass`. */
async function fiftySites(routerTickMs: number) {
  const network = new MemoryLinkNetwork()
  let nowMs = 0
  const clock = { monotonicMs: () => nowMs, nowMs: () => nowMs }
  const nodes = keys.map((key) => {
    const links = network.join(key)
    const router = new Router({ links, log: 'log', tickMs: routerTickMs })
    const planner = new LinkPlanner({ links, router, clock, tickMs: 100 })
    const node = { key, links, router, planner, plan: undefined as LinkPlan | undefined, parents: [] as string[] }
    const setPlan = links.setPlan.bind(links)
    links.setPlan = (plan) => {
      node.plan = plan
      setPlan(plan)
    }
    router.listen({
      changed() {
        if (router.parent !== undefined && router.parent !== node.parents.at(-1)) node.parents.push(router.parent)
      },
    })
    planner.setRaft({ voters, leader: voters[0]!, term: 1 })
    planner.setTopology({ members, wantedVoters: 3 })
    links.setPeers(new Map(keys.map((peer) => [peer, { udp: [], webSocket: [] }])))
    return node
  })
  const pass = (ms: number) => {
    nowMs += ms
    for (const { planner } of nodes) planner.check()
  }
  const settled = (term: number) =>
    until(`all nodes follow the plan in term ${term}`, async () =>
      nodes.every(
        ({ router: { parent, table } }) => table.offer?.term === term && parent === table.position.uplinks[0],
      ),
    )
  const loseLeader = async () => {
    for (const { planner } of nodes) planner.setRaft({ voters, leader: null, term: 1 })
    pass(3000)
    await settled(0)
  }
  await settled(1)
  const close = () => {
    for (const { router } of nodes) router.close()
  }
  return { network, nodes, pass, loseLeader, [Symbol.dispose]: close }
}

test('when the leader is lost, learners do not try every outdated path in turn', async () => {
  using sites = await fiftySites(100)
  for (const node of sites.nodes) node.parents = []
  await sites.loseLeader()
  const changes = sites.nodes.flatMap(({ parents }) => parents).length
  expect(changes).toBeLessThan(5 * learners.length)
}, 60_000)

test('without a leader, learners dial the voters a few at a time, but at once if they lost their uplinks', async () => {
  using sites = await fiftySites(10)
  const searching = () =>
    sites.nodes.slice(3).flatMap(({ key, plan }) => (voters.every((voter) => plan!.standing.has(voter)) ? key : []))
  await sites.loseLeader()
  sites.network.cut('n59')
  await until('n59 has no parent', async () => sites.nodes.at(-1)!.router.parent === undefined)
  sites.pass(5000)
  expect(searching()).toEqual(['n13', 'n14', 'n15', 'n59'])
  sites.pass(90_000)
  expect(searching()).toEqual(learners)
}, 60_000)

test('a learner that reads that its parent is gone keeps that parent while it offers a route', async () => {
  using sites = await fiftySites(10)
  const { planner, router, plan } = sites.nodes.at(-1)!
  const { parent } = router
  const gone = members.map((member) => ({ ...member, isGone: learners.includes(member.key) }))
  // Real links linger after they have left the plan.
  for (const peer of plan!.standing) sites.nodes.at(-1)!.links.hold(peer)
  planner.setTopology({ members: gone, wantedVoters: 3 })
  await until('a voter offers a route', async () => router.table.parents.some((peer) => voters.includes(peer)))
  expect(router.table.parents[0]).toBe(parent!)
  sites.network.cut(parent!)
  await until('it has another parent', async () => ![undefined, parent].includes(router.parent))
}, 60_000)

test('a voter does not go through all its routes for each of many announcements', async () => {
  using sites = await fiftySites(10)
  const { router, links } = sites.nodes[0]!
  const startedMs = performance.now()
  let updates = 0
  router.listen({ changed: () => void updates++ })
  for (const key of learners) links.hold(key)
  await until('all have announced', async () => learners.every((key) => router.table.isUp(key)))
  expect(updates).toBeLessThanOrEqual(34 + (performance.now() - startedMs) / 50)
}, 60_000)
