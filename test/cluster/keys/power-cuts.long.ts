/** Two rotations under load on three peers behind NAT, while a fourth peer is off. The tests build on each other. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { leaderOf } from '../../lab/leader.ts'
import { releaseExecutable } from '../../lab/other-release.ts'
import type { Server } from '../../lab/server.ts'
import { SiteCluster } from '../../lab/sites/site-cluster.ts'
import { until, untilEqual } from '../../lab/until.ts'
import { keyIdOf, keyringOf, keyStatus, podFile, saveCa, secretValue, startPod, statusOf } from './key-lab.ts'

setDefaultTimeout(900_000)

let cluster: SiteCluster
let peers: Server[]
let absent: Server
let firstCa: string
const loads = new Map<Server, () => Promise<void>>()
const responses: Record<string, number> = {}
const written: string[] = []
const secondsSince = (startMs: number) => ((performance.now() - startMs) / 1000).toFixed(1)
const phaseOn = async (server: Server) => (await keyStatus(server)).rotation?.phase

/** Acts like client-go in the server's pod: it keeps its first CA, and reads its token once a minute. Also writes Secrets. */
async function startLoad(server: Server): Promise<void> {
  let [token, readMs, isStopped] = ['', 0, false]
  const readToken = async () => {
    token = await podFile(server, 'token').catch(() => token)
    readMs = performance.now()
    return token !== ''
  }
  await until('the pod runs', readToken)
  const count = (status: string) => {
    responses[status] = (responses[status] ?? 0) + 1
  }
  const read = async () => {
    if (performance.now() - readMs > 60_000) await readToken()
    count(await statusOf(server, firstCa, token))
  }
  const write = async () => {
    const name = crypto.randomUUID()
    await server.kubectl(['create', 'secret', 'generic', name, `--from-literal=name=${name}`]).then(
      () => written.push(name),
      // Writes may fail during an election.
      ({ message }) => /Unauthorized|logged in|x509/.test(message) && count(message),
    )
  }
  const repeat = async (step: () => Promise<void>, pauseMs: number) => {
    while (!isStopped) await step().then(() => Bun.sleep(pauseMs))
  }
  const running = Promise.all([repeat(read, 200), repeat(write, 2000)])
  loads.set(server, async () => {
    isStopped = true
    await running
  })
}

async function powerOn(server: Server): Promise<void> {
  await server.start()
  await server.ready()
  await startLoad(server)
}

async function pauseLeadersLoad(): Promise<[leader: Server, other: Server]> {
  const leader = await leaderOf(peers)
  await loads.get(leader)!()
  return [leader, peers.find((peer) => peer !== leader)!]
}

const restarts = async () =>
  Promise.all(peers.map((peer) => peer.kubectl(['get', 'pod', peer.name, '-o', 'jsonpath={..restartCount}'])))

beforeAll(async () => {
  cluster = await SiteCluster.open('rotation', { nodes: 4, diskMb: 1200 })
  // Only a cluster that once had unencrypted Secrets can erase its history.
  await cluster.servers[0]!.foundWith(await releaseExecutable(), ['--disable-secrets-encryption'])
  await cluster.start()
  const { voters } = (await cluster.servers[0]!.status())!.quorum!
  peers = cluster.servers.filter(({ name }) => voters.includes(name))
  absent = cluster.servers.find((server) => !peers.includes(server))!
  for (const server of cluster.servers) await server.writeKubeconfig()
  firstCa = await saveCa(absent)
  await absent.powerOff()
  await Promise.all(peers.map((peer) => startPod(peer).then(() => startLoad(peer))))
})
afterAll(async () => {
  for (const stop of loads.values()) await stop()
  await cluster?.close()
})

test('a rotation restarts no pod, and a client that keeps its old token delays the retirement', async () => {
  const server = peers[1]!
  const kept = (await server.kubectl(['create', 'token', 'default'])).trim()
  const startMs = performance.now()
  await server.ask('keys', 'rotate', '--retire-after', '2m')
  const { id } = (await keyringOf(server)).serviceAccountKeys[0]!
  for (const peer of peers) await untilEqual("the pod's token", () => podFile(peer, 'token').then(keyIdOf), id)
  console.log(`all pods have new tokens after ${secondsSince(startMs)} s`)
  const overdueMs = Date.parse((await keyStatus(server)).rotation!.retires!) + 5000
  for (; Date.now() < overdueMs; await Bun.sleep(2000)) expect(await statusOf(peers[2]!, firstCa, kept)).toBe('200')
  expect((await keyStatus(server)).oldKeyUsers).toEqual(['ServiceAccount default/default'])
  await server.ask('keys', 'retire')
  await untilEqual('the old token', () => statusOf(peers[2]!, firstCa, kept), '401')
  expect(await restarts()).toEqual(['0', '0', '0'])
  // This clears the log so far, as a month of retention would.
  await server.ask('secrets', 'encrypt', '--forget-history')
})

test('the leader loses power in each phase, and no request is refused', async () => {
  let [leader, other] = await pauseLeadersLoad()
  const startMs = performance.now()
  await other.ask('keys', 'rotate', '--retire-after', '2m', '--no-wait')
  await until('the new keys exist', async () => (await keyringOf(other)).rotation!.sets.length === 3)
  expect((await keyringOf(leader)).rotation!.active).toBe(2)
  const switched = until('the switch', async () => (await keyringOf(other)).rotation!.active === 3)
  await Promise.all([leader.powerOff(), switched.then(() => console.log(`switched after ${secondsSince(startMs)} s`))])
  await powerOn(leader)
  ;[leader, other] = await pauseLeadersLoad()
  expect(await phaseOn(other)).toBe('switched')
  await leader.powerOff()
  await powerOn(leader)
  ;[leader, other] = await pauseLeadersLoad()
  await until('the retirement', async () => (await keyringOf(other)).rotation!.acceptedFrom === 3, 400_000)
  await leader.powerOff()
  await powerOn(leader)
  for (const peer of peers) expect(await phaseOn(peer)).toBe('complete')
  for (const stop of loads.values()) await stop()
  console.log(
    `responses: ${JSON.stringify(responses)}; ${written.length} Secrets written; restarts: ${await restarts()}`,
  )
  expect(Object.keys(responses)).toEqual(['200'])
})

test('a node that has missed both rotations, and whose part of the log is gone, catches up', async () => {
  const startMs = performance.now()
  await absent.start()
  await absent.ready()
  await untilEqual('the last Secret', () => secretValue(absent, written.at(-1)!, 'name').catch(String), written.at(-1)!)
  console.log(`caught up ${secondsSince(startMs)} s after its start`)
  expect((await keyringOf(absent)).rotation!.sets).toEqual((await keyringOf(peers[0]!)).rotation!.sets)
  const stored = await absent.kubectl(['get', 'secrets', '-o', 'jsonpath={.items[*].data.name}'])
  expect(stored.split(' ').map(atob)).toEqual(expect.arrayContaining(written))
  expect(await Bun.file(join(absent.directory, 'agent.log')).text()).toContain('copied from a peer')
})
