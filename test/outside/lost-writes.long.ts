/** A loss of data from the power cut to its acknowledgement. SKEIN_SCREENSHOTS names a folder for pictures of the dashboard. */
import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import type { Loss } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import { pageLink, Visit } from '../dashboard/visit.ts'
import { openBrowser } from '../lab/browser.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { Shop } from '../lab/sites/shop.ts'
import { demoShop } from '../lab/sites/shop-demo.ts'
import { Till } from '../lab/sites/till.ts'
import { storageClass } from '../storage/copied-volumes.ts'
import { receivedMessages, serveMail } from './mail-server.ts'
import { OutsideHost } from './outside-host.ts'

let shop: Shop
let outside: OutsideHost
afterAll(async () => {
  await outside?.close()
  await shop?.close()
}, 120_000)

/** Only a class whose author has asked for it fails over to a copy. */
class CopiedTill extends Till {
  override async install(): Promise<void> {
    await this.shop.create(storageClass('lossy', { mode: 'copied', every: '5s', failover: 'auto' }))
    await this.startSelling('lossy')
    await this.untilCopied()
  }

  async untilCopied(): Promise<void> {
    const sinceMs = Date.now()
    const server = this.shop.servers[0]!
    await this.shop.until('the other server has the orders', async () => {
      // An unchanged volume gets no new snapshot.
      await this.query(server, 'checkpoint')
      await Bun.sleep(2000)
      return (await this.copiedAtMs(server)) > sinceMs
    })
  }
}

const health = async (server: Server, ...flags: string[]): Promise<string> =>
  (await server.skein(['health', ...flags, '--data-dir', server.dataDirectory])).stdout
const lossesOn = async (server: Server): Promise<Loss[]> => JSON.parse(await health(server, '-o', 'json')).losses

async function untilLoss(server: Server, advice: string): Promise<Loss> {
  let losses: Loss[] = []
  await shop.until(`${server.name} shows a loss with "${advice}"`, async () => {
    losses = await lossesOn(server)
    return losses.length === 1 && losses[0]!.remedy.includes(advice)
  })
  console.log(losses[0])
  return losses[0]!
}

async function inspectDashboard(): Promise<void> {
  await using browser = await openBrowser(shop.office.host)
  const visit = await Visit.open(browser, await pageLink(shop.office), { viewport: { width: 1280, height: 1200 } })
  await visit.go('overview')
  await visit.sees('may have lost', '.problem.bad')
  await visit.sees('At risk')
  expect([...(await visit.inspect('losses')), ...visit.complaints]).toEqual([])
}

test('a loss in a cut-off shop is alerted, and outlasts a restart and a replacement until it is acknowledged', async () => {
  const lab = await Lab.forTest('lost')
  shop = await Shop.open(lab, demoShop)
  outside = await OutsideHost.open(lab, ['python3-aiosmtpd'])
  const { office } = shop
  const till = new CopiedTill(shop)
  await serveMail(outside)
  await shop.start()
  await office.ask('notify', 'add', 'chat', '--after', '1h', '--webhook', `http://${outside.address}:8080/hush`)
  const untilAlerted = ({ subject }: Loss) =>
    shop.until('the alert arrives', async () => receivedMessages(outside, subject).length > 0)
  await till.install()
  await shop.useRouter()
  const { primary, standby } = await till.roles(office)

  await shop.cutLine()
  await till.untilCopied()
  expect(await till.sell(primary)).toBe(true)
  const soldMs = Date.now()
  await shop.powerOff(primary)
  const loss = await untilLoss(standby, 'do not erase')
  expect(Date.parse(loss.from!)).toBeLessThan(soldMs)
  expect(Date.parse(loss.until!)).toBeGreaterThan(soldMs)
  await shop.restoreLine()
  await untilAlerted(loss)

  await shop.powerOn(primary)
  const { remedy } = await untilLoss(office, '--diverged')
  await office.ask(.../volumes clone .* --to/.exec(remedy)![0].split(' '), 'lost')
  expect(JSON.parse(await office.ask('volumes', 'show', 'retail/lost', '-o', 'json')).primary).toBe(primary.name)
  await shop.kubectl(office, 'delete', 'pvc/lost')

  await office.end('SIGTERM')
  await office.up()
  await shop.untilPaired('router')
  await shop.powerOff(primary)
  await shop.until('the survivor continues alone', async () => (await standby.status())!.siteLog!.voters.length === 1)
  await primary.uninstall('--data', '--volumes', '--discard-unmerged')
  await shop.cluster.plugIn(primary)
  await primary.up(['--join', await office.token(), '--replace'])
  await shop.untilPaired('router')
  expect((await untilLoss(office, 'nothing to recover')).id).toBe(loss.id)
  await inspectDashboard()

  await office.ask('status', '--acknowledge', loss.code)
  await shop.until('the loss is closed', async () => (await lossesOn(office)).length === 0)
  await office.ask('volumes', 'promote', loss.volume, '--force', '--yes')
  const next = await untilLoss(office, '--acknowledge')
  expect(next.id).not.toBe(loss.id)
  await untilAlerted(next)
}, 900_000)
