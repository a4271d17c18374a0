/** Five sites behind NATs that mix this release with 0.2. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { copyFile, rm } from 'node:fs/promises'
import { builtExecutable } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { SitePods } from '../lab/sites/site-pods.ts'

const old = await releaseExecutable('0.2.0')
let cluster: SiteCluster
let pods: SitePods

beforeAll(async () => {
  cluster = await SiteCluster.open('mixed', { nodes: 5, executable: old })
  await cluster.start()
  pods = await SitePods.start(cluster)
}, 1_800_000)

afterAll(async () => {
  await cluster?.close()
}, 300_000)

async function roles(): Promise<{ voters: Server[]; learners: Server[] }> {
  const names = (await cluster.servers[0]!.status())!.quorum!.voters
  const voters = cluster.servers.filter(({ name }) => names.includes(name))
  return { voters, learners: cluster.servers.filter((server) => !voters.includes(server)) }
}

async function install(executable: string, server: Server): Promise<void> {
  await server.end('SIGTERM')
  await rm(server.executable)
  await copyFile(executable, server.executable)
  await server.start()
  await server.ready(300_000)
}

/** Each node accepts a write that the next one sees, reaches that node's pod, and sees all Node Leases renewed. */
async function expectWorking(step: string): Promise<void> {
  const { servers } = cluster
  const sinceMs = Date.now()
  for (const [index, server] of servers.entries()) {
    const next = servers[(index + 1) % servers.length]!
    await server.kubectl(['create', 'configmap', `${step}-${server.name}`])
    await next.kubectl(['get', 'configmap', `${step}-${server.name}`])
    await cluster.until(`the pod on ${server.name} reaches ${next.name}`, () => pods.reaches(server, next))
    expect(await server.kubectl(['logs', next.name])).toBe(`${next.name}\n`)
  }
  const leases = ['get', 'leases', '-n', 'kube-node-lease', '-o', 'jsonpath={.items[*].spec.renewTime}']
  for (const server of servers) {
    await cluster.until(`${server.name} sees renewed Leases`, async () =>
      (await server.kubectl(leases)).split(' ').every((time) => Date.parse(time) > sinceMs),
    )
  }
}

let firstUpgraded: Server
let lastUpgraded: Server

test('a new learner works with old voters', async () => {
  ;[firstUpgraded, lastUpgraded] = (await roles()).learners as [Server, Server]
  await install(builtExecutable, firstUpgraded)
  await expectWorking('learner')
}, 900_000)

test('an old learner works with new voters', async () => {
  const others = cluster.servers.filter((server) => server !== firstUpgraded && server !== lastUpgraded)
  for (const server of others.reverse()) {
    await install(builtExecutable, server)
    await expectWorking(`voter-${server.name}`)
  }
}, 1_800_000)

test('links go idle after the last upgrade', async () => {
  await install(builtExecutable, lastUpgraded)
  await cluster.until('a link is idle', async () => (await lastUpgraded.status())?.links?.some(({ isIdle }) => isIdle))
  await expectWorking('all')
}, 900_000)

test('a learner and then a voter can be downgraded', async () => {
  const { voters, learners } = await roles()
  for (const server of [learners.at(-1)!, voters[0]!]) {
    await install(old, server)
    await expectWorking(`downgraded-${server.name}`)
  }
}, 1_800_000)
