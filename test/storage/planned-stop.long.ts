/** A shop of two real hosts is rebooted and switched off while it sells. One database is mirrored, and the other is copied. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { ReplicatedVolume } from '../../api/object/volume-kind.ts'
import type { RealServer } from '../lab/real-server.ts'
import { claim } from '../lab/script-pod.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { databaseTemplate } from '../lab/sites/till.ts'
import { untilSellsWithoutLoss, whileSelling } from './mirrored-sales.ts'

setDefaultTimeout(1800_000)
const image = 'registry.test/postgres:1'
let till: LanTill
let stock: LanTill

beforeAll(async () => {
  till = await LanTill.open('planned-stop')
  await till.install()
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
  const roles = await till.untilMirrored()
  await shop.untilPaired('cluster')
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

/** A failover would leave a `promotion`. */
async function expectHandedTo({ name }: RealServer): Promise<void> {
  const items: ReplicatedVolume[] = JSON.parse(await till.shop.office.kubectl(['get', 'volumes', '-o', 'json'])).items
  expect(items.map(({ status }) => status.promotion ?? status.primary)).toEqual([name, name])
}

async function reboot(server: RealServer, command = 'systemctl reboot'): Promise<void> {
  const { reboots } = server
  await server.machine.run(command)
  await till.shop.until('it has rebooted', async () => server.reboots > reboots)
  await server.boot()
  await expectOrderlyShutdown(server)
}

async function expectOrderlyShutdown({ machine }: RealServer): Promise<void> {
  const journal = await machine.output(
    "journalctl --boot=-1 --output=cat --unit=skein | sed -En '/is shutting down|Stopping skein/,$p'",
  )
  console.log(journal)
  expect(journal).toContain('Stopped skein')
  expect(journal).not.toMatch(/did not stop|Failed with result/)
}

test('a reboot hands both volumes over', () =>
  whileBothSell(async () => {
    const { primary, standby } = await untilProtected()
    expect(await primary.machine.output("systemctl show --property=TimeoutStopUSec '*.scope'")).toContain('=3s')
    await reboot(primary)
    await expectHandedTo(standby)
  }))

test('a reboot during a cut hands them back to the server that has returned', () =>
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
  }))

test('the standby sells while the primary is off, although a volume was growing', () =>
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
  }))

test('both servers are switched off together, and the primary opens the shop alone', () =>
  whileBothSell(async () => {
    const { primary } = await untilProtected()
    await Promise.all(till.servers.map(({ machine }) => machine.run('systemctl poweroff')))
    await till.shop.until('both are off', async () => till.servers.every(({ isOn }) => !isOn))
    await primary.start()
    await expectOrderlyShutdown(primary)
    await expectHandedTo(primary)
  }))

test('a reboot that logind does not announce loses nothing either', async () => {
  for (const server of till.servers) await server.start()
  const { primary } = await untilProtected()
  await whileBothSell(() => reboot(primary, 'systemctl start --no-block --job-mode=replace-irreversibly reboot.target'))
})
