import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { pageLink, Visit } from '../../../../../test/dashboard/visit.ts'
import { openBrowser } from '../../../../../test/lab/browser.ts'
import { buildRelease } from '../../../../../test/lab/other-release.ts'
import { finishRequests, startRequests } from '../../../../../test/lab/sites/pod-requests.ts'
import { RequestStream } from '../../../../../test/lab/sites/request-stream.ts'
import { SiteCluster } from '../../../../../test/lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene, webPort } from '../../../../../test/lab/sites/upgrade-scene.ts'

setDefaultTimeout(900_000)
let cluster: SiteCluster
let scene: UpgradeScene
let original: string[]
let containers: string
let good: string

beforeAll(async () => {
  cluster = await SiteCluster.open('upgrade', { nodes: 3, publicMembers: 1, perSite: 2, siteNames: ['shop'] })
  await cluster.start()
  scene = new UpgradeScene(cluster)
  await scene.deployWeb()
  original = await scene.checksums()
  containers = await scene.containerIds()
  good = await scene.release('good')
})
afterAll(() => cluster?.close())

test('a release needs a trusted key, and a dry run changes nothing', async () => {
  await expect(scene.start(good)).rejects.toThrow('is not trusted')
  await scene.trust()
  expect(await scene.start(good, '--dry-run')).toMatch(/leader +open +Pending\s*$/)
  expect(await scene.first.ask('upgrade')).toBe('There is no upgrade.\n')
})

test('one command upgrades all nodes and one rolls them back, while pods keep serving', async () => {
  const { uplink, number } = cluster.sites[1]!
  const urls = [2, 3].map((last) => `http://192.168.${number}.${last}:${webPort}/`)
  const selector = `--field-selector=spec.nodeName=${scene.first.name}`
  const far = await scene.first.kubectl(['get', 'pods', selector, '-o', 'jsonpath={.items[0].status.podIP}'])
  await startRequests(scene.first, 'n2', { 'service-by-name': 'http://web/', 'pod-in-other-site': `http://${far}/` })
  using requests = new RequestStream(uplink, urls, { intervalMs: 200, timeoutMs: 5000 })
  const args = ['upgrade', good, '--min-healthy', '30s', '--data-dir', scene.first.dataDirectory]
  const [{ exitCode, stdout }] = await Promise.all([
    scene.first.skein(args, { timeoutMs: 800_000 }),
    scene.until('Upgraded'),
  ])
  console.log(stdout)
  expect([exitCode, await scene.checksums()]).toEqual([0, [await checksumOf(good)]])
  await scene.first.ask('upgrade', 'rollback')
  await scene.until('RolledBack')
  const fromPods = await finishRequests(scene.first, ['n2'])
  await scene.first.kubectl(['delete', 'pod', 'client-n2'])
  expect([await scene.checksums(), await scene.containerIds()]).toEqual([original, containers])
  expect(Object.values(fromPods).map(({ failed }) => failed)).toEqual([0, 0])
  const outcomes = requests.since(0)
  console.log({
    requests: outcomes.length,
    slowestMs: Math.max(...outcomes.map(({ durationMs }) => durationMs)),
    fromPods,
  })
  expect(outcomes.filter(({ page }) => page === undefined)).toEqual([])
})

/** A real agent whose rules drop new connections to its pods. The rules stay in the kernel when it exits. */
function buildBrokenNetwork(): Promise<string> {
  const rule = 'ct mark and '
  const change = {
    file: 'agent/network/services/layout.ts',
    texts: { [`  ${rule}`]: `  ip daddr \${podCidr} drop\n${rule}` },
  }
  return buildRelease(join(scene.first.directory, 'build'), { change })
}

test.each([
  ['exits', 'exit 78', 'exited with status 78'],
  ['hangs', 'trap "" TERM; exec sleep 1000', 'does not respond'],
  ['breaks-the-network', undefined, 'the health check'],
])('a release that %s goes no further than the canary', async (name, script, reason) => {
  const source = script ? { script } : { executable: await buildBrokenNetwork() }
  await scene.start(await scene.release(name, source), '--health-timeout', '45s', '--min-healthy', '1m')
  const { message, nodes } = await scene.until('Failed')
  expect(message).toContain(reason)
  // The canary's neighbour may still be waiting for its copy of the executable.
  const untouched = expect.stringMatching(/^(Pending|Staged)$/)
  expect(nodes.map(({ phase }) => phase).sort()).toEqual(['Failed', untouched, 'Staged'])
  expect((await scene.first.status())?.warnings?.map(({ code }) => code)).toContain('upgrade-failed')
  expect([await scene.checksums(), await scene.containerIds()]).toEqual([original, containers])
})

test('the previous release repairs the pod network', async () => {
  const addresses = await scene.first.kubectl(['get', 'pods', '-o', 'jsonpath={.items[*].status.podIP}'])
  const urls = addresses.split(' ').map((address) => `http://${address}/`)
  expect(await scene.first.kubectl(['exec', 'daemonset/web', '--', 'wget', '-qO-', ...urls])).toBe('ok\nok\nok\n')
})

test('the dashboard shows the failure', async () => {
  await using browser = await openBrowser(scene.first.host)
  const visit = await Visit.open(browser, await pageLink(scene.first))
  await visit.go('servers')
  await visit.sees('the health check', 'table')
  if (process.env.SKEIN_SCREENSHOT) await visit.page.screenshot({ path: process.env.SKEIN_SCREENSHOT })
  expect([await visit.barriers(), visit.complaints]).toEqual([[], []])
})
