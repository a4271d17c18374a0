/**
 * The sample application in a browser, by a host name, through each of three servers: two on one network with an address that
 * moves between them, one behind NAT. Prints how long a WebSocket is away when its server loses its power.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import type { PoolList } from '../../agent/feature/network/load-balancer/rpc.ts'
import { openBrowser } from '../lab/browser.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(1800_000)

const patienceMs = 600_000
const moving = '51.10.0.100'
/** What the site's DNS would say. */
const names = { s1: '51.10.0.1', s2: '51.10.0.2', s3: '192.168.3.2', www: moving }
const servers: Server[] = []
const pages = new Map<string, Page>()
let lab: Lab
/** The router of the third server's site, from where all are reached. */
let desk: Host
let browser: Browser

const welcomes = (page: Page) => page.getByText('welcome to').count()

async function visit(name: string): Promise<void> {
  const page = await browser.newPage()
  page.setDefaultTimeout(patienceMs)
  await page.goto(`http://${name}.chat.test/`)
  await page.getByText('welcome to').waitFor()
  pages.set(name, page)
}

async function allHearEachOther(word: string): Promise<void> {
  for (const [name, page] of pages) {
    await page.getByLabel('Say').fill(`${word} from ${name}`)
    await page.keyboard.press('Enter')
    for (const other of pages.values()) await other.getByText(`${word} from ${name}`).waitFor()
  }
}

const answersAt = (address: string) =>
  until(
    address,
    async () =>
      (await desk.run(['curl', '-sfm5', '--noproxy', '*', '-H', 'host: www.chat.test', `http://${address}/`]))
        .exitCode === 0,
    patienceMs,
  )

beforeAll(async () => {
  lab = await Lab.forTest('web')
  const equipment = { flags: ['--dht', 'none'], images: ['busybox', 'chat'] }
  for (const number of [1, 2]) servers.push(await lab.publicServer(`s${number}`, number, equipment))
  const site = await lab.siteServer('s3', 3, 'plain', equipment)
  servers.push(site.server)
  desk = site.router
  const [first, ...others] = servers as [Server, ...Server[]]
  await first.up()
  await first.pack(others)
  await Promise.all(others.map((server) => server.up()))
  await first.kubectl(['wait', '--for=condition=Ready', 'node', '--all', '--timeout=150s'])
  await first.kubectl(['apply', '-f', join(import.meta.dir, '../fixtures/chat/chat.yaml')])
  await first.kubectl(['rollout', 'status', 'deployment/chat', '--timeout=600s'], { timeoutMs: patienceMs })
  const rules = Object.entries(names).map(([name, address]) => `MAP ${name}.chat.test ${address}`)
  browser = await openBrowser(desk, [`--host-resolver-rules=${rules.join(',')}`])
})

afterAll(async () => {
  await browser?.close()
  await lab?.close()
})

const addresses = () =>
  servers[0]!.kubectl(['get', 'ingress', 'chat', '-o', 'jsonpath={.status.loadBalancer.ingress[*].ip}'])

test('one Ingress, and people chat through every server', async () => {
  await servers[2]!.kubectl(['create', 'ingress', 'chat', '--rule=*.chat.test/*=chat:80'])
  await untilEqual('its addresses', addresses, [names.s3, names.s1, names.s2].join(' '), patienceMs)
  console.log(await servers[1]!.ask('ingress', 'list'))
  for (const { name } of servers) await visit(name)
  await allHearEachOther('hello')
})

test("the server that answers at the pool's address loses its power: its WebSocket comes back, the others go on", async () => {
  await servers[0]!.ask('pool', 'add', 'web', `${moving}/32`)
  await untilEqual('its address', addresses, moving, patienceMs)
  await until('three voters', async () => (await servers[0]!.status())?.quorum?.voters.length === 3, patienceMs)
  await answersAt(moving)
  await visit('www')
  const page = pages.get('www')!
  const pool = JSON.parse(await servers[0]!.ask('pool', 'list', '--output', 'json')) as PoolList
  const holder = servers.find(({ name }) => name === pool.addresses.find(({ address }) => address === moving)?.node)!
  await pages.get(holder.name)!.close()
  pages.delete(holder.name)
  const before = await welcomes(page)
  await page.evaluate(`new MutationObserver(([{ addedNodes }]) => {
    if (addedNodes[0].textContent.startsWith('welcome')) window.backMs ??= Date.now()
  }).observe(document.querySelector('ul'), { childList: true })`)
  // The cable first: a kernel that outlives its processes would say goodbye for them.
  const offMs = Number(await holder.host.output(['sh', '-c', 'date +%s%3N; ip link set wan down']))
  await holder.powerOff()
  await until('it is back', async () => (await welcomes(page)) > before)
  console.log(
    `${holder.name} is off; its WebSocket was back after ${Number(await page.evaluate('window.backMs')) - offMs} ms`,
  )
  await allHearEachOther('still here')
  for (const [name, other] of pages) if (other !== page) expect([name, await welcomes(other)]).toEqual([name, 1])
  if (process.env.SKEIN_SCREENSHOT) await page.screenshot({ path: process.env.SKEIN_SCREENSHOT })

  await holder.host.output(['ip', 'link', 'set', 'wan', 'up'])
  await holder.up()
  await answersAt(names[holder.name as keyof typeof names])
})
