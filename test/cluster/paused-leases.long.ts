/** What clients see of Node Leases after an idle cluster has paused their renewal. Takes about five minutes, mostly waiting. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import type { Server } from '../lab/server.ts'
import { secondsOf } from '../lab/sites/scenes.ts'
import { until } from '../lab/until.ts'

const timeoutMs = 600_000
const leaseMs = 40_000
let cluster: ClusterOfThree
let learner: Server

beforeAll(async () => {
  cluster = await ClusterOfThree.open('paused')
  learner = await cluster.addSite('s4', 4)
  await cluster.servers[0]!.pack([learner])
  await learner.start()
  await learner.ready()
  await learner.writeKubeconfig()
}, timeoutMs)

afterAll(() => cluster?.close(), timeoutMs)

const read = async (server: Server, path: string) => JSON.parse(await server.kubectl(['get', '--raw', path]))

async function leaseAgeMs(server: Server, { name }: Server): Promise<number> {
  const path = `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/${name}?resourceVersion=0`
  const { spec } = await read(server, path)
  return Date.now() - Date.parse(spec.renewTime)
}

async function untilLeasesHaveExpired(): Promise<void> {
  const revision = async () => (await read(learner, '/api/v1/nodes?resourceVersion=0')).metadata.resourceVersion
  for (let last = '', quietMs = 0; quietMs <= leaseMs; quietMs += 5000) {
    await Bun.sleep(5000)
    const current = await revision()
    if (current !== last) [last, quietMs] = [current, -5000]
  }
}

const readiness = (server: Server, { name }: Server) =>
  server.kubectl(['get', 'node', name, '-o', 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'])

test(
  'a node that is cut off during a pause serves its old Lease, and becomes NotReady',
  async () => {
    const leader = await cluster.leader()
    await untilLeasesHaveExpired()
    await cluster.cutOff(learner)
    const [reading, marking] = await Promise.all([
      secondsOf(async () => expect(await leaseAgeMs(learner, leader)).toBeGreaterThan(leaseMs)),
      secondsOf(() => until('it is NotReady', async () => (await readiness(leader, learner)) === 'Unknown', 120_000)),
    ])
    console.log(`a read without quorum took ${reading.toFixed(1)} s; NotReady after ${marking.toFixed(0)} s`)
    await cluster.plugIn(learner)
    await until('it is Ready', async () => (await readiness(leader, learner)) === 'True', 120_000)
  },
  timeoutMs,
)

test(
  'the first read on a learner sees fresh Leases',
  async () => {
    await untilLeasesHaveExpired()
    for (const server of cluster.servers) {
      const seconds = await secondsOf(async () => expect(await leaseAgeMs(learner, server)).toBeLessThan(leaseMs))
      console.log(`reading the Lease of ${server.name} took ${seconds.toFixed(2)} s`)
    }
  },
  timeoutMs,
)
