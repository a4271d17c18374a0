/** A database with default settings and connected clients, from its first server to a failover. */
import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import type { PoolsInUse } from '../../agent/feature/network/load-balancer/shared/responses.ts'
import { type ClientGroup, Clients } from '../lab/connections/clients.ts'
import type { Server } from '../lab/server.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { untilEqual } from '../lab/until.ts'
import { untilSellsWithoutLoss, whileSelling } from '../storage/mirrored-sales.ts'

let till: LanTill
afterAll(() => till?.close(), 120_000)

const poolAddress = '192.168.2.240'
const clientCount = 6

/** A sender and a listener without timeouts, at a pool address and at each server's NodePort. */
async function connectClients(): Promise<Clients> {
  const { shop } = till
  await shop.office.ask('pool', 'add', 'shop', `${poolAddress}/32`, '--site', 'shop')
  const spec = { type: 'LoadBalancer', selector: { app: 'db' }, ports: [{ port: 5432 }] }
  await shop.create({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'pool' }, spec })
  await addressHolder()
  const targets = [
    { name: 'the pool address', host: poolAddress, port: 5432 },
    ...till.servers.map((server) => ({ name: server.name, host: shop.addressOf(server), port: till.port })),
  ]
  const groups = targets.flatMap(({ name, ...target }): ClientGroup[] => [
    { ...target, id: `the sender at ${name}`, count: 1, protocol: 'postgres', habit: 'sends', periodMs: 500 },
    { ...target, id: `the listener at ${name}`, count: 1, protocol: 'postgres', habit: 'listens', periodMs: 0 },
  ])
  const clients = new Clients(`${shop.office.directory}/clients`)
  clients.startOn(shop.cluster.siteOf(till.servers[0]!).uplink, groups)
  return clients
}

function addressHolder(): Promise<Server> {
  return till.shop.cluster.eventually('a server holds the pool address', async () => {
    const { addresses }: PoolsInUse = JSON.parse(await till.servers[0]!.ask('pool', 'list', '-o', 'json'))
    return till.servers.find(({ name }) => name === addresses.find(({ address }) => address === poolAddress)?.node)
  })
}

async function restartHolder(): Promise<void> {
  const holder = await addressHolder()
  await holder.end('SIGTERM')
  await holder.start()
  await till.shop.cluster.untilReady([holder])
  await till.untilMirrored()
  await till.shop.untilPaired('cluster')
  expect((await addressHolder()).name).toBe(holder.name)
}

test('a running database gets its mirror with the second server, keeps its connections while an agent restarts, and loses no order in a power cut', async () => {
  till = await LanTill.open('failover', [])
  const { office } = till.shop
  const join = async (server: Server) => {
    await server.start(['--join', await office.token()])
    await till.shop.cluster.untilReady([server])
    await server.writeKubeconfig()
  }
  const startTime = () => till.query(till.servers[0]!, 'select pg_postmaster_start_time()::text')
  await office.up()
  await office.ask('node', 'voters', '1')
  await join(till.servers[0]!)
  await till.installDatabase()
  const started = await startTime()
  expect(started).toHaveLength(1)
  expect((await till.volume(office)).mode).toBe('copied')
  await whileSelling(till, async () => {
    await join(till.servers[1]!)
    const { primary, standby } = await till.untilMirrored()
    expect(await startTime()).toEqual(started)
    await till.shop.untilPaired('cluster')
    await using clients = await connectClients()
    await clients.untilServed(clientCount)
    await restartHolder()
    const peers = (): string[][] => clients.histories().map(({ connections }) => connections.map(({ peer }) => peer))
    expect(peers()).toEqual(Array(clientCount).fill([primary.name]))
    expect(clients.histories().flatMap(({ connections }) => connections.filter(({ endedMs }) => endedMs))).toEqual([])
    const cutMs = Date.now()
    await till.shop.powerOff(primary)
    await untilSellsWithoutLoss(till)
    // A listener at the dead server's own address cannot be told.
    const told = () => clients.histories().filter(({ group }) => !group.endsWith(primary.name))
    const waiting = async () =>
      told().flatMap(({ group, connections }) => (connections.at(-1)!.peer === standby.name ? [] : group))
    await untilEqual('the clients without timeouts reach the new primary', waiting, [])
    for (const { group, connections } of told())
      console.log(`${group}: connection ended after ${Math.round((connections[0]!.endedMs! - cutMs) / 1000)} s`)
    await till.shop.powerOn(primary)
    expect((await till.untilMirrored()).primary.name).toBe(standby.name)
  })
}, 1200_000)
