/** `scripts/bench page`: what the page costs a node, and how quick it is with 10,000 pods. Needs root and Chromium. */
import { loadavg } from 'node:os'
import type { Browser } from 'playwright-core'
import { quantile } from '../../scripts/benchmark/quantile.ts'
import { openBrowser } from '../lab/browser.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { serverUse } from '../lab/process-use.ts'
import type { Server } from '../lab/server.ts'
import { openShop } from './shop.ts'
import { pageLink, Visit } from './visit.ts'

const podCount = 10_000
const figures: string[] = []

function tell(figure: string): void {
  figures.push(figure)
  console.error(`${figure} (load ${loadavg()[0]!.toFixed(1)})`)
}

/** The median of 20 s, after as long to settle. */
async function residentMb(server: Server): Promise<number> {
  await Bun.sleep(20_000)
  const samples: number[] = []
  for (; samples.length < 10; await Bun.sleep(2000)) samples.push((await serverUse(server)).agent.rssMb)
  return Math.round(quantile(samples, 0.5))
}

/** `other` has no browser: it shows what a node does meanwhile by itself. */
async function memory(browser: Browser, server: Server, other: Server, label: string): Promise<void> {
  const both = () => Promise.all([residentMb(server), residentMb(other)])
  const before = await both()
  const visits: Visit[] = []
  const views = {
    overview: 'Leader',
    servers: 's2 – s3',
    workloads: 'nginx:1',
    'list/pods': 'in total',
    'object/deployments.apps/shop/till/logs': 'order',
  }
  for (const [route, text] of Object.entries(views)) {
    const visit = await Visit.open(browser, await pageLink(server))
    await visit.go(route)
    await visit.sees(text, 'main')
    visits.push(visit)
  }
  const after = await both()
  tell(`five browsers ${label} ${before[0]} to ${after[0]} MB (a node without ${before[1]} to ${after[1]})`)
  for (const visit of visits) await visit.close()
}

/** The command that makes objects like this one through a server's API. */
async function making(server: Server, resource: string, count: number, object: object, flags: string[]) {
  const token = (await server.kubectl(['create', 'token', 'default'])).trim()
  const body = JSON.stringify({ metadata: { generateName: 'many-', labels: { app: 'many' } }, ...object })
  const url = `https://127.0.0.1:6443/api/v1/namespaces/default/${resource}?n=[1-${count}]`
  return server.host.command(['curl', '-sk', '--retry', '9', '--oauth2-bearer', token, '--json', body, ...flags, url])
}

const spawn = (command: string[]) => Bun.spawn(command, { stdout: 'ignore', stderr: 'ignore' })

const answers = `performance.getEntries().filter((one) => one.responseEnd)
  .map((one) => new URL(one.name).pathname + ' ' + Math.round(one.responseEnd)).join(', ')`

/** From opening the link with an empty cache until the sites are listed, while that node takes writes. */
async function firstView(browser: Browser, server: Server): Promise<void> {
  await using _writer = spawn(await making(server, 'configmaps', 5000, {}, ['--rate', '50/s']))
  const times: number[] = []
  for (let round = 0; round < 7; round++) {
    await using context = await browser.newContext()
    const page = await context.newPage()
    await page.addInitScript(`window.firstView = ${Visit.drawing('.gallery .tile')}`)
    const link = await pageLink(server)
    // Chromium still starts the processes of the new window, on the cores of the nodes.
    await Bun.sleep(2000)
    await page.goto(link)
    times.push(Math.round(await page.evaluate<number>('firstView')))
    console.error(`answered at ms: ${await page.evaluate(answers)}; drawn ${times.at(-1)}`)
  }
  tell(`first view ${quantile(times, 0.5)} ms (${Math.min(...times)} to ${Math.max(...times)})`)
}

async function scrolling(browser: Browser, server: Server): Promise<void> {
  const visit = await Visit.open(browser, await pageLink(server))
  await visit.go('list/pods')
  await visit.sees(/^10,\d{3} in total/)
  tell(`all pods listed ${Math.round(await visit.drawn('td'))} ms`)
  const frames = await visit.page.evaluate<number[]>(`(async () => {
    const times = []
    while (times.length <= 300) {
      times.push(await new Promise(requestAnimationFrame))
      document.querySelector('.table').scrollTop += 100
    }
    return times.slice(1).map((time, index) => time - times[index])
  })()`)
  tell(`a frame of scrolling ${quantile(frames, 0.5).toFixed(1)} ms (p95 ${quantile(frames, 0.95).toFixed(1)})`)
  await visit.tabTo('many-')
  await visit.keys('End')
  await visit.sees('web-', 'tr:focus-within')
  await visit.close()
}

async function death(browser: Browser, server: Server, victim: Server): Promise<void> {
  const visit = await Visit.open(browser, await pageLink(server))
  await visit.go('servers')
  await visit.sees('s2 – s3')
  await visit.sees('3 of 3 voters are reachable')
  const startMs = await visit.drawn('.member')
  const [seenMs] = await Promise.all([visit.drawn('.member.silent'), victim.powerOff()])
  tell(`a node's death shown ${Math.round(seenMs - startMs)} ms`)
}

const cluster = await ClusterOfThree.open('page-bench')
try {
  const leader = await cluster.leader()
  const [server, other] = cluster.servers.filter((one) => one !== leader) as [Server, Server]
  await openShop(leader)
  await using browser = await openBrowser(server.host)
  // A node grows in its first minutes, with a page or without.
  await Bun.sleep(180_000)
  await memory(browser, server, other, 'with 10 pods')
  await leader.kubectl(['create', 'rolebinding', 'many', '--clusterrole=edit', '--serviceaccount=default:default'])
  // They stay pending: three nodes do not run so many.
  const spec = { schedulerName: 'nobody', containers: [{ name: 'main', image: 'skein.local/busybox:1' }] }
  await spawn(await making(leader, 'pods', podCount, { spec }, ['--parallel'])).exited
  await memory(browser, server, other, `with ${podCount} pods`)
  await firstView(browser, server)
  await scrolling(browser, server)
  await death(browser, server, leader)
  console.log(`page: ${figures.join(', ')}`)
} finally {
  await cluster.close()
}
