/** `scripts/screenshots`: makes the pictures of docs/tasks/dashboard.md anew, of a real cluster. */
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { openBrowser } from '../lab/browser.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import type { Server } from '../lab/server.ts'
import { openShop } from './shop.ts'
import { pageLink, phone, Visit } from './visit.ts'

async function shoot({ page }: Visit, name: string): Promise<void> {
  // Playwright's own screenshots have no WebP, which is a third of the size.
  const devTools = await page.context().newCDPSession(page)
  const { data } = await devTools.send('Page.captureScreenshot', { format: 'webp', quality: 80 })
  await Bun.write(join(import.meta.dir, `../../docs/images/${name}.webp`), Buffer.from(data, 'base64'))
}

async function tour(browser: Browser, server: Server): Promise<void> {
  const visit = await Visit.open(browser, await pageLink(server), { reducedMotion: 'reduce' })
  const show = async (name: string, route: string, ...awaited: (string | RegExp)[]) => {
    await visit.go(route)
    for (const text of awaited) await visit.sees(text, 'main')
    await shoot(visit, name)
  }
  await show('workloads', 'workloads', /Mi \/ 48Mi/)
  await show('overview', 'overview', /i \/ .*Gi/, 'BackOff')
  await show('object', 'object/deployments.apps/shop/web', /Mi \/ 48Mi/, 'Owns: ReplicaSet', 'Roll back')
  await server.kubectl(['-n', 'shop', 'patch', 'configmap/hours', '-p', '{"data":{"closes":"20"}}'])
  await visit.go('history')
  await visit.page.locator('summary', { hasText: 'shop/hours' }).first().click()
  await show('history', 'history', 'closes')
  await show('site', 'sites/lyon', 'sensors', 'No volume', /i \/ .*Gi/)
  await visit.page.emulateMedia({ colorScheme: 'dark' })
  await show('servers', 'servers', 's2 – s3', 'Remove', /i \/ .*Gi/)
  await show('logs', 'object/deployments.apps/shop/till/logs', 'order 125')
  await visit.go('object/deployments.apps/shop/web/yaml')
  await visit.retype('replicas: 3', 'replicas: -3')
  await visit.click('Review changes')
  await visit.sees('replicas', '[data-fault]')
  await shoot(visit, 'editor')
  const small = await Visit.open(browser, await pageLink(server), { ...phone, reducedMotion: 'reduce' })
  await small.sees('lyon', '.gallery')
  await small.errors()
  await shoot(small, 'phone')
}

const cluster = await ClusterOfThree.open('screenshots')
try {
  const server = cluster.servers[0]!
  await openShop(server)
  for (const [index, name] of ['office', 'lyon', 'porto'].entries())
    await server.ask('site', 'rename', `site-s${index + 1}`, name)
  await using browser = await openBrowser(server.host)
  await tour(browser, server)
} finally {
  await cluster.close()
}
