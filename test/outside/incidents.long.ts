/**
 * An office server and two shops: a dead server, a cut line and a full disk each give one incident, one alert and one
 * all-clear. SKEIN_SCREENSHOTS=DIRECTORY saves the dashboard's overview of each.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { ClusterHealth, Incident } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import { pageLink, Visit } from '../dashboard/visit.ts'
import { openBrowser } from '../lab/browser.ts'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { cutLine, restoreLine } from '../lab/sites/line.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { create, sizedClaim, storageClass } from '../storage/copied-volumes.ts'
import { hasCopyOf } from '../storage/stored-snapshots.ts'
import { receivedMessages, serveMail } from './mail-server.ts'
import { OutsideHost } from './outside-host.ts'

setDefaultTimeout(1_200_000)

/** The lab has one rendezvous server, and no name server. */
const isOfLab = ({ code }: Incident) => ['discovery-single-point', 'outside-dns'].includes(code)
const delaySeconds = 20
let cluster: SiteCluster
let outside: OutsideHost
let office: Server
let shop: [Server, Server]

const run = (server: Server, ...args: string[]) => server.skein(['health', ...args, '--data-dir', server.dataDirectory])
const healthOf = async (server: Server, ...args: string[]): Promise<ClusterHealth> =>
  JSON.parse((await run(server, '--output', 'json', ...args)).stdout)
const idsAt = async (server: Server, ...args: string[]) =>
  (await healthOf(server, ...args)).incidents.filter((one) => !isOfLab(one)).map(({ id }) => id)
const messages = () =>
  receivedMessages(outside, '').flatMap(({ text }) => text.match(/^(Problem|Resolved): [^:\n]*/gm) ?? [])

function workload(kind: string, name: string, preferred: Server, pvc?: string) {
  const storage = pvc
    ? { mounts: [{ name: pvc, mountPath: '/data' }], volumes: [claimed(pvc)] }
    : { mounts: [], volumes: [] }
  const { spec } = scriptPod(name, 'mkdir -p /data; echo one >/data/words; sync; exec sleep 100000', storage)
  const preference = { matchFields: [{ key: 'metadata.name', operator: 'In', values: [preferred.name] }] }
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } }
  const placed = { ...spec, restartPolicy: 'Always', affinity, nodeSelector: { 'skein.local/site': 'shop' } }
  const template = { metadata: { labels: { name } }, spec: placed }
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec: { selector: { matchLabels: { name } }, template } }
}

beforeAll(async () => {
  const options = { nodes: 4, publicMembers: 1, perSite: 2, siteNames: ['shop', 'kiosk'], diskMb: 3000 }
  cluster = await SiteCluster.open('inc', options)
  office = cluster.servers[0]!
  shop = cluster.sites[1]!.servers as typeof shop
  outside = await OutsideHost.open(cluster.lab, ['python3-aiosmtpd'])
  await serveMail(outside)
  await cluster.start()
  await office.kubectl(['label', 'namespace', 'default', 'skein.local/autonomy=site'])
  await create(office, storageClass('often', { every: '2s' }), sizedClaim('data', '32Mi', 'often'))
  await create(office, workload('StatefulSet', 'db', shop[0], 'data'), workload('Deployment', 'web', shop[1]))
  await cluster.until('the volume has a copy', async () => hasCopyOf(shop[1], 'words'))
  await cluster.until('the cluster is healthy', async () => (await idsAt(office)).length === 0)
  for (const { code } of (await healthOf(office)).incidents) await office.ask('status', '--acknowledge', code)
  console.log(await office.ask('node', 'list'), await office.ask('health'))
  await office.ask(
    'notify',
    'add',
    'chat',
    '--after',
    `${delaySeconds}s`,
    '--webhook',
    `http://${outside.address}:8080/`,
  )
})

afterAll(async () => {
  await outside?.close()
  await cluster?.close()
})

async function overview(name: string, title: string): Promise<string[]> {
  const browser = await openBrowser(office.host)
  try {
    const visit = await Visit.open(browser, await pageLink(office))
    await visit.go('overview')
    await visit.sees(title)
    await visit.errors()
    const found = await visit.inspect(name)
    return [...found, ...visit.complaints, ...(await visit.page.locator('.verdict h2').allTextContents())]
  } finally {
    await browser.close()
  }
}

async function expectOneIncident(id: string, title: string, witness: Server, repair: () => Promise<unknown>) {
  const began = new Date().toISOString()
  const before = messages().length
  const sent = () => messages().slice(before)
  let shown: string[][]
  try {
    await cluster.until('the alert arrives', async () => sent().length > 0)
    // Time for further alerts, which must not come.
    await Bun.sleep(2000 * delaySeconds)
    shown = [await overview(id.split(' ')[0]!, title), await idsAt(office), await idsAt(witness)]
    for (const server of [office, witness]) {
      const { stdout, exitCode } = await run(server)
      console.log(stdout)
      expect(exitCode).toBe(1)
    }
  } finally {
    await repair()
  }
  await cluster.until('the all-clear arrives', async () => sent().includes(`Resolved: ${title}`))
  await Bun.sleep(1500 * delaySeconds)
  console.log(receivedMessages(outside, ''), (await run(witness, '--past', '--all')).stdout)
  expect(sent()).toEqual([`Problem: ${title}`, `Resolved: ${title}`])
  expect(shown).toEqual([['1 problem needs attention'], [id], [id]])
  expect(await idsAt(office)).toEqual([])
  const { incidents } = await healthOf(shop[1], '--past')
  expect(incidents.filter((one) => !isOfLab(one) && one.until! > began).map((one) => one.id)).toEqual([id])
}

test('a dead server', async () => {
  await cluster.unplug(shop[1])
  await shop[1].powerOff()
  await expectOneIncident('node-silent n3', 'n3 is down', shop[0], async () => {
    await cluster.plugIn(shop[1])
    await shop[1].start()
  })
})

test('a cut line', async () => {
  const { uplink } = cluster.siteOf(shop[0])
  await cutLine(uplink)
  const repair = () => restoreLine(uplink)
  await expectOneIncident('site-cut-off shop', 'the site shop (n2, n3) is cut off', shop[1], repair)
})

test('a full disk', async () => {
  await shop[1].disk!.fill()
  await expectOneIncident('disk-space-low on n3', 'the disk of n3 is nearly full', shop[0], () => shop[1].disk!.free())
})
