// Rotation: default two-servers
/**
 * A shop of two real hosts is rebooted and switched off while it sells. One database is mirrored, and the other is copied.
 * Each test can run alone, with `-t`. With SKEIN_GROUP=two-servers, the shop has a witness instead of a head office.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { ReplicatedVolume } from '../../api/object/volume-kind.ts'
import type { RealServer } from '../lab/real-server.ts'
import { claim } from '../lab/script-pod.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { Shop } from '../lab/sites/shop.ts'
import { databaseTemplate, tillImages } from '../lab/sites/till.ts'
import { TwoServers } from '../lab/sites/two-servers.ts'
import { untilSellsWithoutLoss, whileSelling } from './mirrored-sales.ts'

setDefaultTimeout(1800_000)
const image = 'registry.test/postgres:1'
let till: LanTill
let stock: LanTill
const isClusterOfTwo = process.env.SKEIN_GROUP === 'two-servers'
const testWithOffice = (name: string, body: () => Promise<void>): void => void (isClusterOfTwo || test(name, body))
let pair: TwoServers | undefined

beforeAll(async () => {
  const ofTwo = { nodes: 2, siteNames: ['shop'], flags: [], images: tillImages, realHosts: [{}, {}] }
  till = isClusterOfTwo ? new LanTill(await Shop.open('planned-stop', ofTwo)) : await LanTill.open('planned-stop')
  if (isClusterOfTwo) pair = new TwoServers(till.shop.cluster)
  const witness = await pair?.startPublicWitness()
  await till.install()
  await pair?.setWitness(witness!)
  const { shop } = till
  stock = new LanTill(shop)
  stock.port++
  const { primary, standby } = await till.untilMirrored()
  const [metadata, labels] = [{ name: 'stock' }, { app: 'stock' }]
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'stock' } }]
  const template = { ...databaseTemplate({ image }, { volumes }), metadata: { labels } }
  const ports = [{ port: 5432, nodePort: stock.port }]
  const containers = [{ name: 'main', image, command: ['sleep', '86400'] }]
  await shop.office.kubectl(['cordon', standby.name])
  await shop.create(
    claim('stock', { storageClassName: 'copied', resources: { requests: { storage: '256Mi' } } }),
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { type: 'NodePort', selector: labels, ports } },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'ignores-sigterm' },
      spec: { containers, terminationGracePeriodSeconds: 3 },
    },
  )
  await shop.until('the second database runs', () => stock.sell(primary))
  await shop.office.kubectl(['uncordon', standby.name])
})
afterAll(() => Promise.all([stock?.disconnect(), till?.close()]))

async function untilProtected(): Promise<{ primary: RealServer; standby: RealServer }> {
  const { shop, servers } = till
  for (const server of servers) if (!server.isOn) await server.start()
  const roles = await till.untilMirrored()
  await shop.untilPaired(pair ? 'witness' : 'cluster')
  await pair?.paired('witness')
  await shop.until('the standby has a copy and the image', async () => {
    await Bun.sleep(2000)
    for (const { machine } of servers) await machine.output('systemd-inhibit --list | grep Skein')
    const { copies } = JSON.parse(await shop.office.ask('volumes', 'describe', 'retail/stock', '-o', 'json'))
    const node = await shop.office.kubectl(['get', 'node', roles.standby.name, '-o', 'json'])
    return Boolean(copies[0].takenAt) && node.includes(image) && !JSON.parse(node).spec.taints?.length
  })
  return roles
}

const whileBothSell = (scene: () => Promise<void>): Promise<void> =>
  whileSelling(till, () => whileSelling(stock, scene))

async function statesOn(server: RealServer): Promise<ReplicatedVolume['status'][]> {
  const { items } = JSON.parse(await (pair ? server : till.shop.office).kubectl(['get', 'volumes', '-o', 'json']))
  return (items as ReplicatedVolume[]).map(({ status }) => status)
}

/** A failover would leave a `promotion`. */
async function expectHandedTo(server: RealServer): Promise<void> {
  expect((await statesOn(server)).map(({ promotion, primary }) => promotion ?? primary)).toEqual([
    server.name,
    server.name,
  ])
}

async function reboot(server: RealServer, command = 'systemctl reboot'): Promise<string> {
  const { reboots } = server
  await server.machine.run(command)
  await till.shop.until('it has rebooted', async () => server.reboots > reboots)
  await server.boot()
  return expectOrderlyShutdown(server)
}

/** Returns the agent's last messages. */
async function expectOrderlyShutdown({ machine }: RealServer): Promise<string> {
  const journal = await machine.output(
    "journalctl --boot=-1 --output=short-precise --unit=skein | sed -En '/is shutting down|Stopping skein/,$p'",
  )
  console.log(journal)
  expect(journal).toContain('Stopped skein')
  expect(journal).not.toMatch(/did not stop|Failed with result/)
  return journal
}

test('a reboot hands both volumes over', () =>
  whileBothSell(async () => {
    const { primary, standby } = await untilProtected()
    expect(await primary.machine.output("systemctl show --property=TimeoutStopUSec '*.scope'")).toContain('=3s')
    expect(await reboot(primary)).toMatch(/isReboot\W+true/)
    await expectHandedTo(standby)
    // With the journal, these times show what the pause consists of.
    console.log(await standby.machine.output("find /var/log/pods/ -name '*.log' -exec head -v {} + || true"))
  }))

testWithOffice('a reboot during a cut hands them back to the server that has returned', () =>
  whileBothSell(async () => {
    const { shop, servers } = till
    const { primary, standby } = await untilProtected()
    await shop.cutLine()
    for (const server of servers) await shop.untilState(server, 'branch')
    await reboot(primary)
    for (const one of [till, stock]) await untilSellsWithoutLoss(one)
    await shop.restoreLine()
    for (const server of servers) await shop.untilState(server, 'connected')
    await till.untilMirrored()
    await expectHandedTo(standby)
  }),
)

testWithOffice('the standby sells while the primary is off, although a volume was growing', () =>
  whileBothSell(async () => {
    const { shop } = till
    const { primary, standby } = await untilProtected()
    await primary.machine.run('systemctl poweroff')
    await shop.kubectl(
      shop.office,
      'patch',
      'pvc/data-db-0',
      '-p',
      '{"spec":{"resources":{"requests":{"storage":"280Mi"}}}}',
    )
    await shop.until('it is off', async () => !primary.isOn)
    for (const one of [till, stock]) await untilSellsWithoutLoss(one)
    await expectHandedTo(standby)
    await primary.start()
    await shop.until('the PVC has grown', async () => (await shop.kubectl(shop.office, 'get', 'pvc')).includes('280Mi'))
  }),
)

// With a head office, protection/situations.long.ts plays these nights.
const openers = isClusterOfTwo ? (['standby', 'primary'] as const) : []

for (const role of openers)
  test(`both are switched off for the night, and the ${role} opens alone`, () =>
    whileBothSell(async () => {
      const roles = await untilProtected()
      const opener = roles[role]
      // The first to be switched off is the one that could have missed writes or given its vote away.
      await opener.machine.run('systemctl poweroff')
      await Bun.sleep(5000)
      await till.servers.find((server) => server !== opener)!.machine.run('systemctl poweroff')
      await till.shop.until('both are off', async () => till.servers.every(({ isOn }) => !isOn))
      await opener.start()
      await expectOrderlyShutdown(opener)
      for (const one of [till, stock]) await untilSellsWithoutLoss(one)
      expect((await statesOn(opener)).map(({ primary, lostWrites }) => lostWrites ?? primary)).toEqual([
        opener.name,
        opener.name,
      ])
      // A write needs the cluster's log.
      await opener.kubectl(['create', 'configmap', `opened-by-${role}`])
    }))

testWithOffice('a reboot that logind does not announce loses nothing either', async () => {
  const { primary } = await untilProtected()
  await whileBothSell(
    async () =>
      void (await reboot(primary, 'systemctl start --no-block --job-mode=replace-irreversibly reboot.target')),
  )
})
